package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.StepResult;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Obstacles;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.ServerInfo;
import dev.sluice.planner.snapshot.StartupConfig;
import dev.sluice.roller.store.JournalCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
 * come back with a defect that only another restart repairs.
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
  private final Instant requestedAt = Instant.parse("2026-01-01T00:00:00Z");
  private Instant now = requestedAt;
  private int observations;
  private int faultsLeft = 12;
  private int leader = 1;

  /** A deliberate bug that an invariant must detect. */
  enum Mutant {
    NONE,
    STARTS_COMMAND_WITHOUT_JOURNAL_ENTRY,
    FORGETS_COMMAND_OF_EARLIER_ROLLER
  }

  private enum Defect {
    OFFLINE_LOG_DIR,
    /** The node is the only in-sync replica of its partition, until a healthy process leads it. */
    UNREACHABLE_FOR_FOLLOWERS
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
    Instant since = Instant.parse("2025-01-01T00:00:00Z");
    Instant inSyncAt = since;
    Instant reachableAt = since;
    Instant commandEndsAt = since;
    Optional<NodeMaintenance> command = Optional.empty();
    Optional<StepResult> result = Optional.empty();

    SimulatedNode(int id) {
      this.id = id;
    }

    Optional<MaintenanceStep> runningStep() {
      return command.filter(_ -> result.isEmpty()).map(NodeMaintenance::step);
    }
  }

  MaintenanceSimulation(long seed, Mutant mutant) {
    this.mutant = mutant;
    random = new Random(new SplittableRandom(seed).nextLong());
    steps.removeAll(
        oneIn(3)
            ? List.of(MaintenanceStep.STOP, MaintenanceStep.WHILE_STOPPED, MaintenanceStep.START)
            : List.of(MaintenanceStep.RESTART));
    boolean noHooks = oneIn(3);
    steps.removeIf(step -> step.isHook() && (noHooks || oneIn(4)));
    IntStream.rangeClosed(1, 9).mapToObj(SimulatedNode::new).forEach(nodes::add);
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
                .run(recoverHistory(), RollPolicy.DEFAULT.withMaxParallel(2));
        if (outcome instanceof RollOutcome.Halted) {
          checkHalt(outcome.message());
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
    for (SimulatedNode node : nodes) {
      assertThat(node.succeeded.stream().filter(MaintenanceStep::isHook).toList())
          .as("hooks of node %d", node.id)
          .isEqualTo(hooks());
      assertThat(node.stops).as("stops of node %d", node.id).isEqualTo(1 + node.defects);
      assertThat(node.running).isTrue();
    }
  }

  private RollHistory recoverHistory() {
    RollHistory history = unfinishedRoll().orElseThrow().history();
    for (NodeMaintenance step : history.maintenance().unfinished()) {
      if (mutant == Mutant.FORGETS_COMMAND_OF_EARLIER_ROLLER && step.isRunning()) {
        history = history.afterStep(step.pending(now));
      }
    }
    return history;
  }

  private List<MaintenanceStep> hooks() {
    return steps.stream().filter(MaintenanceStep::isHook).toList();
  }

  private void checkHalt(String message) {
    var causes = new ArrayList<>(List.of("injected failure", "after 3 attempts"));
    for (SimulatedNode node : nodes) {
      if (node.defect.isPresent()) {
        causes.add("node " + node.id + " failed verification");
        causes.add("node " + node.id + " did not become ready");
      }
      if (node.lostFollowers) {
        causes.add("dropped below min.insync.replicas");
      }
    }
    assertThat(message).containsAnyOf(causes.toArray(String[]::new));
    for (SimulatedNode node : nodes) {
      assertThat(node.runningStep()).isEmpty();
      if (!node.running) {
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
    if (fault(40, "crash " + point)) {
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
    if (node.defect.isPresent() && !node.repairing) {
      assertThat(step).as("first step of a repair").isEqualTo(steps.getFirst());
      assertThat(node.haltedSinceDefect).as("a halt precedes the repair").isTrue();
      node.repairing = true;
      node.succeeded.clear();
      covered.add("repair of " + node.defect.get() + (steps.size() == 2 ? " by one command" : ""));
    }
    if (step.stopsNode() && node.stops == 0) {
      assertThat(nodes).as("repairs come first").allMatch(other -> other.defect.isEmpty());
    }
    assertThat(node.succeeded).doesNotContain(step);
    assertThat(node.succeeded.stream().filter(MaintenanceStep::isHook).toList())
        .isEqualTo(hooks().stream().filter(hook -> hook.compareTo(step) < 0).toList());
    switch (step) {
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

  private void endCommand(SimulatedNode node, MaintenanceStep step, StepResult result) {
    node.result = Optional.of(result);
    boolean success = result instanceof StepResult.Succeeded;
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
    node.defect = Optional.of(defect).filter(_ -> fault(6, defect.name()));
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
    nodes.forEach(node -> statuses.put(node.id, status(node)));
    var partitions = PartitionTable.builder().topic("orders", 2);
    for (int index = 0; index < 3; index++) {
      SimulatedNode first = replicas(index).getFirst();
      if (isInSync(first)) {
        first.lostFollowers = first.defect.isPresent();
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

  private NodeStatus status(SimulatedNode node) {
    var platform =
        new PlatformStatus(
            node.running ? ProcessState.RUNNING : ProcessState.ABSENT,
            node.since,
            node.running,
            "",
            "",
            "",
            List.of(new RestartRequest(RestartTrigger.ROLL, "patch", requestedAt)));
    List<String> offlineLogDirs =
        node.defect.equals(Optional.of(Defect.OFFLINE_LOG_DIR)) ? List.of("/data") : List.of();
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
        Observed.known(ConfigDiff.NONE, now),
        new ServerInfo(Optional.empty(), Observed.known(offlineLogDirs, now)),
        StartupConfig.UNCHANGED);
  }

  @Override
  public Optional<StepExecutor> stepExecutor() {
    return Optional.of(this);
  }

  @Override
  public List<ActionResult> execute(RollDecision.Execute batch) {
    throw new AssertionError("A restart bypassed the steps");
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
    return ManagedConfigs.NONE;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs configs) {}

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
      case JournalEntry.Outcome outcome -> trace.add(now + " " + outcome.message());
      default -> {}
    }
    maybeCrash("after write");
  }

  @Override
  public void close() {}
}
