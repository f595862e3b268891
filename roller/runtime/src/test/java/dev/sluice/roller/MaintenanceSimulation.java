package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.JournalReplay;
import dev.sluice.planner.journal.ManagedConfigs;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.journal.UnfinishedRoll;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.ListenerProperty;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.LogRecoveryStatus;
import dev.sluice.planner.observe.NodeChecks;
import dev.sluice.planner.observe.NodeRole;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Obstacles;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.PlatformStatus.RestartRequest;
import dev.sluice.planner.observe.PlatformStatus.RestartTrigger;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.Reassignments;
import dev.sluice.planner.observe.ServerInfo;
import dev.sluice.planner.observe.StartupConfig;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.RollActionExecutor.ActionResult;
import dev.sluice.roller.store.JournalCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * Runs the real roll loop and journal codec against simulated nodes and commands. The roller can
 * crash around every journal write, every command can fail or die with the roller, and a node can
 * come back with a defect that only another restart repairs. With a rollback hook, the roll may
 * also update dynamic configs, and break one node by that.
 *
 * <p>Nodes 1 to 3 are combined and nodes 4 to 9 are brokers. Each group of three shares a
 * partition.
 */
final class MaintenanceSimulation
    implements ClusterStateSource, RollActionExecutor, StepExecutor, RollJournal {
  private static final int MAX_OBSERVATIONS = 5_000;

  final Set<String> covered = new TreeSet<>();
  final List<String> trace = new ArrayList<>();
  private final Random random;
  private final List<MaintenanceStep> steps = new ArrayList<>(List.of(MaintenanceStep.values()));
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final JournalReplay replay = new JournalReplay();
  private final Mutant mutant;
  private final boolean defectsAreLate;
  private final Instant requestedAt = Instant.parse("2026-01-01T00:00:00Z");
  private Instant now = requestedAt;
  private int observations;
  private int faultsLeft = 12;
  private int leader = 1;
  private Optional<SimulatedConfigs> configs = Optional.empty();
  private ManagedConfigs managedConfigs = ManagedConfigs.NONE;

  /** The node whose listener the dynamic update breaks, if there is such a node. */
  private int brokenByUpdate;

  private String lastOutcome = "";

  /** A deliberate bug that an invariant must detect. */
  enum Mutant {
    NONE,
    STARTS_COMMAND_WITHOUT_JOURNAL_ENTRY,
    FORGETS_COMMAND_OF_EARLIER_ROLLER,
    FORGETS_ROLLBACK,
    REPEATS_ROLLBACK_HOOK,
    FORGETS_ORIGINAL_CONFIGS
  }

  private enum Defect {
    OFFLINE_LOG_DIR,
    /** The node is the only in-sync replica of its partition, until a healthy process leads it. */
    UNREACHABLE_FOR_FOLLOWERS,
    BROKEN_LISTENER,
    CANNOT_START
  }

  private static final class RollerCrashException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private static final class SimulatedNode {
    final int id;
    final List<MaintenanceStep> succeeded = new ArrayList<>();
    boolean running = true;
    int stops;
    int defects;
    Optional<Defect> defect = Optional.empty();
    boolean haltedSinceDefect;
    boolean repairing;
    boolean lostFollowers;
    boolean startFailed;
    boolean rollbackBegan;
    Instant since = Instant.parse("2025-01-01T00:00:00Z");
    Instant inSyncAt = since;
    Instant reachableAt = since;
    Instant commandEndsAt = since;
    Optional<NodeMaintenance> command = Optional.empty();
    Optional<StepResult> result = Optional.empty();

    SimulatedNode(int id) {
      this.id = id;
    }

    boolean isRolledBack() {
      return succeeded.contains(MaintenanceStep.ROLLBACK);
    }

    boolean has(Defect expected) {
      return defect.equals(Optional.of(expected));
    }

    Optional<MaintenanceStep> runningStep() {
      return command.filter(_ -> result.isEmpty()).map(NodeMaintenance::step);
    }
  }

  MaintenanceSimulation(long seed, Mutant mutant) {
    this.mutant = mutant;
    this.defectsAreLate = seed % 5 == 0;
    random = new Random(new SplittableRandom(seed).nextLong());
    steps.remove(MaintenanceStep.ROLLBACK);
    steps.removeAll(
        oneIn(3)
            ? List.of(MaintenanceStep.STOP, MaintenanceStep.WHILE_STOPPED, MaintenanceStep.START)
            : List.of(MaintenanceStep.RESTART));
    boolean noHooks = oneIn(3);
    steps.removeIf(step -> step.isHook() && (noHooks || oneIn(4)));
    IntStream.rangeClosed(1, 9).mapToObj(SimulatedNode::new).forEach(nodes::add);
  }

  MaintenanceSimulation withRollback() {
    steps.addFirst(MaintenanceStep.ROLLBACK);
    if (oneIn(2)) {
      configs = Optional.of(new SimulatedConfigs(nodes.size(), random));
      managedConfigs = configs.get().initiallyManaged;
      brokenByUpdate = oneIn(2) ? 1 + random.nextInt(nodes.size()) : 0;
    }
    return this;
  }

  void run() throws InterruptedException {
    replay.accept(new JournalEntry.Request(requestedAt, Optional.of("patch"), Set.of(), Map.of()));
    var listener =
        new RollListener() {
          @Override
          public void onDecision(Observation observation, RollDecision decision) {
            if (decision instanceof RollDecision.Halt) {
              nodes.forEach(node -> node.haltedSinceDefect = true);
            }
          }
        };
    while (unfinishedRoll().isPresent()) {
      var config = new RollLoopConfig(Duration.ZERO, Optional.empty());
      try {
        var outcome =
            new RollLoop(this, this, this, listener, config)
                .run(
                    recoverHistory(),
                    RollPolicy.DEFAULT
                        .withMaxParallel(2)
                        .withConfigApprovals(SimulatedConfigs.APPROVALS));
        if (outcome instanceof RollOutcome.Halted halted && unfinishedRoll().isPresent()) {
          checkHalt(halted);
        }
      } catch (RollerCrashException _) {
        if (oneIn(2)) {
          nodes.forEach(
              node ->
                  node.runningStep()
                      .ifPresent(step -> endCommand(node, step, new StepResult.Lost())));
        }
      }
      now = now.plusSeconds(oneIn(2) ? 1 : 7_200);
    }
    if (isRollingBack()) {
      checkRolledBack();
      return;
    }
    assertThat(lastOutcome).isEqualTo(JournalEntry.Outcome.FINISHED);
    covered.add(lastOutcome);
    assertThat(nodes).as("healthy at the end").noneMatch(this::isBroken);
    for (SimulatedNode node : nodes) {
      assertThat(node.succeeded.stream().filter(MaintenanceStep::isHook).toList())
          .as("hooks of node %d", node.id)
          .isEqualTo(hooks());
      assertThat(node.stops)
          .as("stops of node %d", node.id)
          .isEqualTo(canRollBack() ? 1 : 1 + node.defects);
      assertThat(node.running).isTrue();
    }
  }

  private boolean canRollBack() {
    return steps.contains(MaintenanceStep.ROLLBACK);
  }

  private boolean isRollingBack() {
    return nodes.stream().anyMatch(node -> node.rollbackBegan);
  }

  private boolean isBroken(SimulatedNode node) {
    return node.defect.isPresent() || isBrokenByUpdate(node);
  }

  private boolean isBrokenByUpdate(SimulatedNode node) {
    return node.id == brokenByUpdate && configs.orElseThrow().isUpdated(node.id);
  }

  private void checkRolledBack() {
    assertThat(lastOutcome)
        .as("outcome after a rollback")
        .isEqualTo(JournalEntry.Outcome.ROLLED_BACK);
    configs.ifPresent(model -> model.assertRestored(managedConfigs));
    for (SimulatedNode node : nodes) {
      assertThat(isInSync(node) && !isBroken(node)).as("node %d is healthy", node.id).isTrue();
      assertThat(node.isRolledBack()).isEqualTo(node.rollbackBegan);
      if (node.succeeded.stream().anyMatch(MaintenanceStep::stopsNode)
          && node.id != brokenByUpdate
          && steps.contains(MaintenanceStep.AFTER_READY)) {
        assertThat(node.succeeded)
            .as("steps of node %d", node.id)
            .containsOnlyOnce(MaintenanceStep.AFTER_READY);
      }
    }
    covered.add("rollback of " + nodes.stream().filter(SimulatedNode::isRolledBack).count());
  }

  private RollHistory recoverHistory() {
    RollHistory history = unfinishedRoll().orElseThrow().history();
    for (NodeMaintenance step : history.maintenance().unfinished()) {
      if (mutant == Mutant.FORGETS_COMMAND_OF_EARLIER_ROLLER && step.isRunning()) {
        history = history.afterStep(step.pending(now));
      }
    }
    for (int id : history.maintenance().rollbackCauses().keySet()) {
      NodeMaintenance step = history.maintenance().forNode(id).orElseThrow();
      if (mutant == Mutant.FORGETS_ROLLBACK && step.isComplete()) {
        history =
            history.afterStep(
                new NodeMaintenance(
                    id,
                    step.remaining(),
                    step.status(),
                    step.since(),
                    step.restart(),
                    step.message(),
                    Optional.empty()));
      } else if (mutant == Mutant.REPEATS_ROLLBACK_HOOK && step.awaitsBatch()) {
        history = history.afterStep(step.rewoundTo(MaintenanceStep.ROLLBACK));
      }
    }
    if (mutant == Mutant.FORGETS_ORIGINAL_CONFIGS) {
      history = history.withoutNodes(Set.of(nodes.size()));
    }
    return history;
  }

  private List<MaintenanceStep> hooks() {
    return steps.stream()
        .filter(step -> step.isHook() && step != MaintenanceStep.ROLLBACK)
        .toList();
  }

  private void checkHalt(RollOutcome.Halted halted) {
    String message = halted.message();

    var causes =
        new ArrayList<>(List.of("injected failure", "after 3 attempts", "reconfigured 3 times"));
    for (SimulatedNode node : nodes) {
      if (node.defect.isPresent()) {
        causes.add("node " + node.id + " failed verification");
        causes.add("node " + node.id + " did not become ready");
      }
      if (node.lostFollowers) {
        causes.add("dropped below min.insync.replicas");
      }
    }
    assertThat(halted.halt().reason().condition().message())
        .containsAnyOf(causes.toArray(String[]::new));
    for (SimulatedNode node : nodes) {
      assertThat(node.runningStep()).isEmpty();
      if (!node.running && !node.has(Defect.CANNOT_START)) {
        assertThat(message).contains("of node " + node.id + " injected failure");
      }
    }
  }

  private boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  private boolean fault(int oneIn, String name) {
    if (faultsLeft == 0 || !oneIn(oneIn)) {
      return false;
    }
    faultsLeft--;
    covered.add(name);
    trace.add(name);
    return true;
  }

  private void maybeCrash(String point) {
    if (fault(isRollingBack() ? 10 : 40, "crash " + point)) {
      throw new RollerCrashException();
    }
  }

  private boolean isInSync(SimulatedNode node) {
    return node.running && !now.isBefore(node.inSyncAt);
  }

  private List<SimulatedNode> replicas(int partition) {
    return nodes.subList(partition * 3, partition * 3 + 3);
  }

  private List<SimulatedNode> peers(SimulatedNode node) {
    return replicas((node.id - 1) / 3).stream().filter(peer -> peer.id != node.id).toList();
  }

  @Override
  public List<MaintenanceStep> steps() {
    return steps;
  }

  @Override
  public void start(NodeMaintenance command) {
    SimulatedNode node = nodes.get(command.nodeId() - 1);
    MaintenanceStep step = command.step();
    assertThat(node.runningStep()).as("concurrent command").isEmpty();
    assertThat(unfinishedRoll().orElseThrow().history().maintenance().forNode(node.id))
        .as("journal entry of the command")
        .contains(command);
    if (step == MaintenanceStep.ROLLBACK) {
      beginRollback(node);
    } else if (node.rollbackBegan) {
      checkRollbackStep(node, step);
    } else {
      checkMaintenanceStep(node, step);
    }
    switch (step) {
      case ROLLBACK -> {}
      case BEFORE_STOP ->
          assertThat(nodes)
              .as("earlier batches are complete")
              .allMatch(
                  other ->
                      node.repairing || other.stops == 0 || other.succeeded.containsAll(hooks()));
      case STOP, RESTART ->
          assertThat(peers(node))
              .as("safe to stop")
              .allMatch(peer -> !node.running || isInSync(peer));
      case WHILE_STOPPED, START -> assertThat(node.running).as("running").isFalse();
      case AFTER_READY -> assertThat(isInSync(node)).as("in sync").isTrue();
      case AWAIT_READY -> throw new AssertionError("Not a command");
    }
    node.command = Optional.of(command);
    node.result = Optional.empty();
    node.commandEndsAt = now.plusSeconds(random.nextInt(step.isHook() && oneIn(6) ? 1_200 : 90));
    if (step == MaintenanceStep.WHILE_STOPPED && oneIn(2)) {
      node.reachableAt = node.commandEndsAt.plusSeconds(120);
    }
    maybeCrash("during " + (steps.size() == 2 ? "the only command" : step));
  }

  private void beginRollback(SimulatedNode node) {
    assertThat(node.isRolledBack()).as("second rollback").isFalse();
    if (!node.rollbackBegan) {
      assertThat(isBroken(node) || node.startFailed)
          .as("only a failed node is rolled back")
          .isTrue();
      covered.add(
          "rollback after "
              + node.defect.map(Defect::name).orElse(node.startFailed ? "failed start" : "update"));
    }
    node.rollbackBegan = true;
  }

  private void checkRollbackStep(SimulatedNode node, MaintenanceStep step) {
    assertThat(node.isRolledBack()).as("the rollback hook comes first").isTrue();
    assertThat(step)
        .as("step of a rollback")
        .isNotIn(MaintenanceStep.BEFORE_STOP, MaintenanceStep.WHILE_STOPPED);
    assertThat(isBrokenByUpdate(node)).as("restarted with the bad update").isFalse();
  }

  private void checkMaintenanceStep(SimulatedNode node, MaintenanceStep step) {
    if (step == MaintenanceStep.BEFORE_STOP || (step.stopsNode() && node.running)) {
      assertThat(isRollingBack()).as("another node is changed after a rollback").isFalse();
    }
    if (node.defect.isPresent() && !node.repairing && !canRollBack()) {
      assertThat(step).as("first step of a repair").isEqualTo(steps.getFirst());
      assertThat(node.haltedSinceDefect).as("a halt precedes the repair").isTrue();
      node.repairing = true;
      node.succeeded.clear();
      covered.add("repair of " + node.defect.get() + (steps.size() == 2 ? " by one command" : ""));
    }
    if (step.stopsNode() && node.stops == 0) {
      assertThat(nodes).as("repairs come first").noneMatch(this::isBroken);
    }
    assertThat(node.succeeded).doesNotContain(step);
    assertThat(node.succeeded.stream().filter(MaintenanceStep::isHook).toList())
        .isEqualTo(hooks().stream().filter(hook -> hook.compareTo(step) < 0).toList());
  }

  private void endCommand(SimulatedNode node, MaintenanceStep step, StepResult result) {
    node.result = Optional.of(result);
    // A hook that ends early does not reboot its host later.
    node.reachableAt = Collections.min(List.of(node.reachableAt, now.plusSeconds(120)));
    boolean success = result instanceof StepResult.Succeeded;
    node.startFailed =
        result instanceof StepResult.Failed
            && (step == MaintenanceStep.START || step == MaintenanceStep.RESTART);
    if (success) {
      node.succeeded.add(step);
    } else if (oneIn(2)) {
      return; // Otherwise the command took effect without reporting success.
    }
    if (step.stopsNode() && node.running) {
      node.running = false;
      node.since = now;
      node.stops++;
      leader = leader == node.id ? leader % 3 + 1 : leader;
    }
    boolean startedOnBoot = step == MaintenanceStep.WHILE_STOPPED && success && oneIn(3);
    if (step == MaintenanceStep.START || step == MaintenanceStep.RESTART || startedOnBoot) {
      startProcess(node);
      maybeInjectDefect(node);
    }
    if (step == MaintenanceStep.BEFORE_STOP
        && !node.repairing
        && replicas((node.id - 1) / 3).stream().allMatch(this::isInSync)) {
      SimulatedNode peer = peers(node).get(random.nextInt(2));
      if (fault(10, "peer lags")) {
        peer.inSyncAt = now.plusSeconds(400);
      } else if (fault(10, "external restart")) {
        startProcess(oneIn(2) ? node : peer);
      } else if (fault(10, "election")) {
        leader = 1 + random.nextInt(3);
      }
    }
  }

  private void maybeInjectDefect(SimulatedNode node) {
    boolean preferredLeader = node.id % 3 == 1;
    Defect defect = preferredLeader ? Defect.UNREACHABLE_FOR_FOLLOWERS : Defect.OFFLINE_LOG_DIR;
    if (canRollBack() && oneIn(2)) {
      defect = oneIn(2) ? Defect.BROKEN_LISTENER : Defect.CANNOT_START;
    }
    // A defect that the first broker does not show can reach a whole batch.
    boolean late = defectsAreLate && canRollBack();
    boolean inParallelBatch = nodes.stream().filter(other -> other.stops > 0).count() > 4;
    node.defect =
        Optional.of(defect)
            .filter(
                candidate ->
                    late ? inParallelBatch && !node.isRolledBack() : fault(6, candidate.name()));
    node.running = !node.has(Defect.CANNOT_START);
    if (node.isRolledBack() && node.defect.isPresent()) {
      covered.add("rollback did not help");
    }
    node.defects += node.defect.isPresent() ? 1 : 0;
    node.haltedSinceDefect = false;
    node.repairing = false;
  }

  private void startProcess(SimulatedNode node) {
    node.running = true;
    node.since = now;
    node.inSyncAt = now.plusSeconds(random.nextInt(200));
  }

  @Override
  public Optional<StepResult> poll(NodeMaintenance command) {
    SimulatedNode node = nodes.get(command.nodeId() - 1);
    return node.command.equals(Optional.of(command))
        ? node.result
        : Optional.of(new StepResult.Lost());
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) {
    assertThat(++observations).as("the roll converges").isLessThan(MAX_OBSERVATIONS);
    now = now.plusSeconds(45);
    SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
    for (SimulatedNode node : nodes) {
      node.runningStep()
          .filter(_ -> now.isAfter(node.commandEndsAt))
          .ifPresent(
              step ->
                  endCommand(
                      node,
                      step,
                      fault(15, "failure of " + step)
                          ? new StepResult.Failed("injected failure")
                          : new StepResult.Succeeded()));
    }
    nodes.forEach(node -> statuses.put(node.id, status(node, history)));
    var partitions = PartitionTable.builder().topic("orders", 2);
    for (int index = 0; index < 3; index++) {
      SimulatedNode first = replicas(index).getFirst();
      if (isInSync(first)) {
        first.lostFollowers = first.has(Defect.UNREACHABLE_FOR_FOLLOWERS);
      }
      int[] ids = replicas(index).stream().mapToInt(node -> node.id).toArray();
      if (first.lostFollowers) {
        partitions.partition(
            index, isInSync(first) ? first.id : -1, ids, new int[] {first.id}, new int[0]);
      } else {
        partitions.partition(
            index,
            ids,
            replicas(index).stream().filter(this::isInSync).mapToInt(node -> node.id).toArray());
      }
    }
    var voters =
        replicas(0).stream()
            .map(
                node ->
                    new QuorumStatus.Replica(
                        node.id,
                        QuorumStatus.NO_DIRECTORY_ID,
                        node.running ? now.toEpochMilli() : 0))
            .toList();
    var quorum = new QuorumStatus(OptionalInt.of(leader), voters, List.of(), Duration.ofSeconds(2));
    return Observation.of(
        new ClusterSnapshot(
            now,
            statuses,
            Observed.known(quorum, now),
            Observed.known(partitions.build(), now),
            Observed.known(Reassignments.NONE, now),
            Obstacles.NONE));
  }

  private NodeStatus status(SimulatedNode node, RollHistory history) {
    ProcessState stopped =
        node.has(Defect.CANNOT_START) ? ProcessState.CANNOT_START : ProcessState.ABSENT;
    var platform =
        new PlatformStatus(
            node.running ? ProcessState.RUNNING : stopped,
            node.since,
            node.running,
            "",
            "",
            "",
            List.of(new RestartRequest(RestartTrigger.ROLL, "patch", requestedAt)));
    List<String> offlineLogDirs = node.has(Defect.OFFLINE_LOG_DIR) ? List.of("/data") : List.of();
    return new NodeStatus(
        node.id,
        node.id <= 3 ? EnumSet.allOf(NodeRole.class) : Set.of(NodeRole.BROKER),
        now.isBefore(node.reachableAt)
                && node.result.filter(result -> !(result instanceof StepResult.Succeeded)).isEmpty()
            ? Observed.missing("rebooting")
            : Observed.known(platform, now),
        Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
        Observed.known(node.running, now),
        Observed.known(!isInSync(node), now),
        configs.isPresent() && !node.running
            ? Observed.missing("no response")
            : Observed.known(
                configs.map(model -> model.compare(node.id, history)).orElse(ConfigDiff.NONE), now),
        new ServerInfo(Optional.empty(), Observed.known(offlineLogDirs, now)),
        StartupConfig.UNCHANGED,
        clientChecks(node));
  }

  private NodeChecks clientChecks(SimulatedNode node) {
    var check =
        new ListenerReport.Check(
            new ListenerProperty("CLIENT", ListenerProperty.Kind.CONNECTS, ""),
            "kafka-" + node.id + ":9092",
            Optional.of("connection refused")
                .filter(_ -> node.has(Defect.BROKEN_LISTENER) || isBrokenByUpdate(node)));
    return NodeChecks.NONE.withClients(
        isInSync(node)
            ? Observed.known(
                new ListenerReport(List.of(check), Optional.empty(), Optional.empty()), now)
            : Observed.missing("the node is not serving"),
        List.of(),
        Optional.empty());
  }

  @Override
  public Optional<StepExecutor> stepExecutor() {
    return Optional.of(this);
  }

  @Override
  public List<ActionResult> execute(RollDecision.Execute batch) {
    int id = batch.targets().firstKey();
    if (!(batch.actionFor(id) instanceof RequiredAction.Reconfigure(var operations))) {
      throw new AssertionError("A restart bypassed the steps");
    }
    assertThat(isRollingBack() || nodes.stream().noneMatch(this::isBroken))
        .as("the last update was verified")
        .isTrue();
    operations.forEach(operation -> configs.orElseThrow().apply(id, operation));
    maybeCrash(isRollingBack() ? "after restoring" : "after updating");
    return List.of(new ActionResult(id, Optional.empty()));
  }

  @Override
  public void electPreferredLeaders(List<TopicPartition> partitions) {}

  @Override
  public List<String> logTail(int nodeId) {
    return List.of();
  }

  @Override
  public Optional<UnfinishedRoll> unfinishedRoll() {
    return replay.unfinishedRoll();
  }

  @Override
  public ManagedConfigs managedConfigs() {
    return managedConfigs;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs updated) {
    maybeCrash("before write");
    try {
      managedConfigs = JournalCodec.decodeManagedConfigs(JournalCodec.encode(updated));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    maybeCrash("after write");
  }

  @Override
  public void append(JournalEntry entry) {
    if (mutant == Mutant.STARTS_COMMAND_WITHOUT_JOURNAL_ENTRY
        && entry instanceof JournalEntry.Step(_, var step)
        && step.isRunning()) {
      return;
    }
    maybeCrash("before write");
    try {
      replay.accept(JournalCodec.decode(JournalCodec.encode(entry)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    switch (entry) {
      case JournalEntry.Step(_, var step) -> trace.add(now + " " + step.message());
      case JournalEntry.Batch batch -> trace.add(now + " batch " + batch.actions());
      case JournalEntry.Outcome outcome -> {
        lastOutcome = outcome.result();
        trace.add(now + " " + outcome.message());
      }
      default -> {}
    }
    maybeCrash("after write");
  }

  @Override
  public void close() {}
}
