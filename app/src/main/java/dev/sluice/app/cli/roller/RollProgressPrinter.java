// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RecoveryEvidence;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Prints one line for each event of a roll, with the local time.
 *
 * <p>The <em>status</em> says what the roll is waiting for. On a terminal, the status of a changing
 * node is the last line, and is updated in place. If the output goes to a log, the status is
 * printed as an ordinary line from time to time.
 */
public final class RollProgressPrinter implements RollListener {

  /** How often the status is repeated in a log. */
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(30);

  /** A wait of at least this many seconds is logged as soon as it begins. */
  private static final long LONG_WAIT_SECONDS = 20;

  /** Keeps the status on one line of a terminal, so that it can be erased. */
  private static final int STATUS_WIDTH = 79;

  /**
   * Keeps the repeated status short in a log. A halt and {@code roll status} give the full text.
   */
  private static final int LOGGED_STATUS_WIDTH = 160;

  private static final String ERASE_LINE = "\r\u001b[K";

  private final Terminal terminal;
  private final boolean verbose;
  private final DateTimeFormatter timeFormat;
  private final Map<Integer, Timing> timings = new TreeMap<>();
  private final Map<Integer, String> nodeStates = new HashMap<>();

  /** The position of each node whose restart has begun, which is the 2 in "[2/5]", by node ID. */
  private final Map<Integer, Integer> positions = new HashMap<>();

  private final PrintedWarnings printedWarnings;

  /** Supplies the current plan until the roll reaches its first batch, and is empty afterward. */
  private Optional<Supplier<RollPlan>> plan = Optional.empty();

  private boolean beforeFirstDecision;
  private boolean beforeFirstBatch;
  private Instant now = Instant.EPOCH;
  private int totalNodes;

  /** The kind of wait that was printed last. A wait of another kind is printed at once. */
  private String statusKey = "";

  private String lastReminder = "";
  private Instant statusPrintedAt = Instant.MIN;
  private boolean statusShown;
  private boolean printedLimits;
  private boolean warnedOfUnsafeStop;

  /** A change in progress, with the end of each of its phases that was seen. */
  private record Timing(Change change, Instant startedAt, Map<String, Instant> phaseEnds) {}

  public RollProgressPrinter(Terminal terminal, boolean verbose) {
    this(terminal, verbose, ZoneId.systemDefault(), new PrintedWarnings());
  }

  RollProgressPrinter(
      Terminal terminal, boolean verbose, ZoneId zone, PrintedWarnings printedWarnings) {
    this.printedWarnings = printedWarnings;
    this.terminal = terminal;
    this.verbose = verbose;
    this.timeFormat = DateTimeFormatter.ofPattern("HH:mm:ss ", Locale.ROOT).withZone(zone);
  }

  @Override
  public void onRollRequested(String clusterId, Optional<String> reason) {
    beforeFirstDecision = true;
    beforeFirstBatch = true;
  }

  @Override
  public void onPlan(Supplier<RollPlan> planSupplier) {
    if (beforeFirstBatch) {
      plan = Optional.of(planSupplier);
    }
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    now = decision.time();
    printPlanWarnings(decision);
    adoptChangesOfEarlierRun(decision);
    totalNodes = Math.max(totalNodes, positions.size() + countRemainingRestarts(decision));
    for (NodeAssessment node : decision.nodes()) {
      printStateIfChanged(node);
      Timing timing = timings.get(node.nodeId());
      if (timing != null) {
        recordPhases(node, timing);
        printResultIfEnded(node, timing, decision);
      }
    }
    if (decision instanceof RollDecision.Wait wait) {
      printWait(wait);
    }
  }

  /**
   * Prints the warnings of the first plan. The first batch may come much later, so any new warnings
   * are printed before that batch and its hooks. If the roll ends at once, its summary has them.
   */
  private void printPlanWarnings(RollDecision decision) {
    boolean startsBatch = decision instanceof RollDecision.Execute;
    boolean beginsWithWait = beforeFirstDecision && decision instanceof RollDecision.Wait;
    if (plan.isPresent() && (startsBatch || beginsWithWait)) {
      RollTable.formatAllWarnings(plan.get().get()).forEach(this::printOnce);
    }
    beforeFirstDecision = false;
    if (!(decision instanceof RollDecision.Wait)) {
      beforeFirstBatch = false;
      plan = Optional.empty();
    }
  }

  /** Starts timing the changes that were already in progress when this run resumed the roll. */
  private void adoptChangesOfEarlierRun(RollDecision decision) {
    if (decision instanceof RollDecision.Halt) {
      return;
    }
    for (NodeAssessment node : decision.nodes()) {
      if (node.isChanging() && !timings.containsKey(node.nodeId())) {
        startTiming(node.nodeId(), node.change().pending().orElseThrow());
      }
    }
  }

  private int countRemainingRestarts(RollDecision decision) {
    int count = 0;
    for (NodeAssessment node : decision.nodes()) {
      boolean needsRestart = node.requiredAction() instanceof RequiredAction.Restart;
      if (needsRestart && node.selected() && !positions.containsKey(node.nodeId())) {
        count++;
      }
    }
    return count;
  }

  /**
   * With {@code --verbose}, prints a line when a node enters another state or awaits another check.
   */
  private void printStateIfChanged(NodeAssessment node) {
    String state = node.state().label();
    if (node.state() instanceof NodeState.CatchingUp catchingUp) {
      state = catchingUp.check().label();
    }
    String previous = nodeStates.put(node.nodeId(), state);
    if (previous != null && !previous.equals(state)) {
      printIfVerbose("node " + node.nodeId() + " is " + node.stateMessage());
    }
  }

  private void startTiming(int nodeId, Change change) {
    if (!change.isUpdate()) {
      positions.putIfAbsent(nodeId, positions.size() + 1);
    }
    timings.put(nodeId, new Timing(change, now, new LinkedHashMap<>()));
  }

  /**
   * Prints the result, such as "OK" or "FAILED", once a node's change has ended, and stops timing
   * it.
   */
  private void printResultIfEnded(NodeAssessment node, Timing timing, RollDecision decision) {
    boolean causedHalt = causedHalt(node, decision);
    String prefix = prefix(node.nodeId());
    String elapsed = PlannerMessageFormat.duration(Duration.between(timing.startedAt(), now));
    if (causedHalt || node.change() instanceof NodeChange.Failed) {
      String result = isKnownToHaveFailed(node, decision) ? "FAILED" : "UNCONFIRMED";
      println(prefix + result + " after " + elapsed + formatPhases(timing));
    } else if (node.change() instanceof NodeChange.Accepted verdict) {
      String result = timing.change().isUpdate() ? "reconfigured, OK" : "OK";
      println(prefix + result + " in " + elapsed + formatPhases(timing));
      printIfVerbose(describeAcceptance(node, verdict));
    } else if (node.change() instanceof NodeChange.Untouched) {
      println(prefix + "did not restart");
    }
    if (causedHalt || !isUnderway(node)) {
      timings.remove(node.nodeId());
    }
  }

  /** A halt for an incident, such as an outage, does not show that the node itself is broken. */
  private static boolean isKnownToHaveFailed(NodeAssessment node, RollDecision decision) {
    if (node.change() instanceof NodeChange.Failed failed) {
      Failure.Type type = failed.failure().type();
      return type != Failure.Type.UNCONFIRMED && type != Failure.Type.CHECK_MISSING;
    }
    if (decision instanceof RollDecision.Halt halt
        && halt.reason().condition() instanceof HaltReason.Incidents(var incidents)) {
      return incidents.stream()
          .anyMatch(
              incident ->
                  incident.type() == Incident.Type.UNCLEAN_SHUTDOWN
                      && incident.nodeIds().contains(node.nodeId()));
    }
    return true;
  }

  private static boolean causedHalt(NodeAssessment node, RollDecision decision) {
    if (!(decision instanceof RollDecision.Halt halt)) {
      return false;
    }
    // A roll that was rolled back ends in a halt that names the node. Do not print FAILED for that
    // halt, because the restart that undid the change has succeeded.
    boolean rolledBack = halt.reason() instanceof HaltReason.RolledBack;
    return !rolledBack && halt.reason().nodeIds().contains(node.nodeId());
  }

  private static boolean isUnderway(NodeAssessment node) {
    return node.change() instanceof NodeChange.Applying
        || node.change() instanceof NodeChange.Verifying
        || node.change() instanceof NodeChange.Finishing;
  }

  /** Notes the current time as the end of each phase that a restart has newly completed. */
  private void recordPhases(NodeAssessment node, Timing timing) {
    if (timing.change().isUpdate()) {
      return;
    }
    Optional<Instant> oldProcess = timing.change().restart().orElseThrow().processStartedAt();
    boolean oldProcessGone =
        node.processStartedAt().isPresent() && !node.processStartedAt().equals(oldProcess);
    if (!oldProcessGone) {
      return;
    }
    Map<String, Instant> ends = timing.phaseEnds();
    ends.putIfAbsent("stop", now);
    if (node.state().isServing()) {
      ends.putIfAbsent("start", now);
    }
    // The checks run in order, and OFFLINE_PARTITIONS follows the ISR check. A node that has
    // reached it has therefore caught up.
    if (node.hasPassed() || node.change().progress().hasReached(Check.OFFLINE_PARTITIONS)) {
      ends.putIfAbsent("sync", now);
    }
    boolean leads = node.hasPassed() || node.change().progress().hasReached(Check.FOLLOWERS);
    if (node.isBroker() && leads) {
      ends.putIfAbsent("leadership", now);
    }
    if (node.hasPassed() || node.isSoaking()) {
      ends.putIfAbsent("watch", now);
    }
    boolean soakJustEnded =
        node.change() instanceof NodeChange.Accepted && ends.containsKey("soak");
    if (node.isSoaking() || soakJustEnded) {
      ends.put("soak", now);
    }
  }

  /** Returns a text such as " (stop 4s, start 5s)", or an empty string if no phase has ended. */
  private static String formatPhases(Timing timing) {
    var phases = new StringJoiner(", ", " (", ")").setEmptyValue("");
    Instant start = timing.startedAt();
    for (var phase : timing.phaseEnds().entrySet()) {
      Duration duration = Duration.between(start, phase.getValue());
      String time = duration.toSeconds() == 0 ? "0s" : PlannerMessageFormat.duration(duration);
      phases.add(phase.getKey() + " " + time);
      start = phase.getValue();
    }
    return phases.toString();
  }

  private static String describeAcceptance(NodeAssessment node, NodeChange.Accepted verdict) {
    var text = new StringJoiner("; ");
    text.add("node " + node.nodeId() + " is accepted, because no check finds it worse than before");
    verdict
        .toleratedFailures()
        .forEach(
            (check, cause) ->
                text.add("failed, but waived or exempt: " + check.label() + ", " + cause));
    verdict
        .unverified()
        .forEach((check, gap) -> text.add("not verified: " + check.label() + ", " + gap.reason()));
    return text.toString();
  }

  /** Shows the first node that is being changed or, if there is none, why no batch can start. */
  private void printWait(RollDecision.Wait wait) {
    if (wait.reason() instanceof WaitReason.MaintenanceInProgress maintenance) {
      Optional<String> warning = maintenance.warning();
      if (warning.isPresent() && !warnedOfUnsafeStop) {
        println("WARNING: " + warning.get());
      }
      warnedOfUnsafeStop = warning.isPresent();
      if (!maintenance.heldStarts().isEmpty()) {
        printWaitReason(wait); // The node's status would say that its start command is running.
        return;
      }
    }
    boolean podFailsToStart =
        wait.reason() instanceof WaitReason.RestartInProgress restart
            && restart.hasPodThatFailsToStart();
    if (podFailsToStart || wait.reason() instanceof WaitReason.WaitsForKubernetes) {
      printWaitReason(wait); // A node's status line would cut off the remedy.
      return;
    }
    for (NodeAssessment node : wait.nodes()) {
      if (node.isChanging()
          && timings.containsKey(node.nodeId())
          && !waitsForOtherNodes(node, wait)) {
        printNodeStatus(node, wait.reason());
        return;
      }
    }
    printWaitReason(wait);
  }

  /**
   * Returns whether the node only waits for the steps of other nodes on its host, which say more.
   */
  private static boolean waitsForOtherNodes(NodeAssessment node, RollDecision.Wait wait) {
    if (node.change().awaitedHost().isEmpty() || node.change().steps().isRunning()) {
      return false;
    }
    return wait.nodes().stream().anyMatch(other -> other.change().steps().isRunning());
  }

  /** Prints a new kind of wait at once, and new details of the same wait only from time to time. */
  private void printWaitReason(RollDecision.Wait wait) {
    String key = statusKeyOf(wait.reason());
    String reminder = formatReminder(wait);
    if (!key.equals(statusKey)) {
      lastReminder = reminder;
      printStatus(key, wait.message());
    } else if (!reminder.equals(lastReminder) && isStatusDue()) {
      lastReminder = reminder;
      printStatus(key, reminder);
    }
  }

  /** Describes a wait that was printed before, without listing its partitions again. */
  private static String formatReminder(RollDecision.Wait wait) {
    if (wait.reason() instanceof WaitReason.AllBlocked(var blockedNodes)) {
      Optional<String> causes = BlockedNode.summarizeWithoutPartitions(blockedNodes);
      if (causes.isPresent()) {
        return "still waiting: " + causes.get();
      }
    }
    return wait.message();
  }

  /** Identifies the kind of a wait, without the details that change between observations. */
  private static String statusKeyOf(WaitReason reason) {
    var key = new StringJoiner(", ");
    key.add(reason.getClass().getSimpleName());
    if (reason instanceof WaitReason.AllBlocked(var blockedNodes)) {
      for (BlockedNode node : blockedNodes) {
        key.add(node.nodeId() + " " + node.reason().getClass().getSimpleName());
      }
    }
    return key.toString();
  }

  private void printNodeStatus(NodeAssessment node, WaitReason reason) {
    String status = prefix(node.nodeId()) + describeActivity(node, reason);
    if (terminal.interactive()) {
      terminal.err().print(ERASE_LINE + abbreviate(status, STATUS_WIDTH));
      terminal.err().flush();
      statusShown = true;
      return;
    }
    Optional<String> longWait = findLongWait(node);
    boolean longWaitBegan = longWait.isPresent() && !longWait.get().equals(statusKey);
    if (longWaitBegan || isStatusDue()) {
      printStatus(longWait.orElse(""), abbreviate(status, LOGGED_STATUS_WIDTH));
    }
  }

  private static String describeActivity(NodeAssessment node, WaitReason reason) {
    // A start command may block until log recovery ends. Show the progress of the recovery then,
    // which is more useful than "running the start command".
    boolean recovering = node.state() instanceof NodeState.Recovering;
    if (!recovering && reason instanceof WaitReason.MaintenanceInProgress(var steps, _, _)) {
      MaintenanceStep step = steps.get(node.nodeId());
      if (step == MaintenanceStep.REBOOT) {
        return "waiting for its host to reboot";
      }
      if (step != null) {
        return "running the " + step.description();
      }
    }
    return node.isReady() ? "waiting for it to stop" : node.stateMessage();
  }

  /** Returns the status key of the node's current wait, if that wait is known to take a while. */
  private static Optional<String> findLongWait(NodeAssessment node) {
    if (node.isSoaking()) {
      return Optional.of("soak");
    }
    if (node.state() instanceof NodeState.CatchingUp(var check, _, long secondsLeft)
        && check == Check.READY_TIME
        && secondsLeft >= LONG_WAIT_SECONDS) {
      return Optional.of("watch");
    }
    // Only metrics prove a real recovery. Every clean start runs the recovery threads for a moment.
    if (node.state() instanceof NodeState.Recovering(RecoveryEvidence.Metrics _, _)) {
      return Optional.of("recovery");
    }
    return Optional.empty();
  }

  private boolean isStatusDue() {
    return !now.isBefore(statusPrintedAt.plus(STATUS_INTERVAL));
  }

  private static String abbreviate(String line, int width) {
    return line.length() <= width ? line : line.substring(0, width - 3) + "...";
  }

  private void printStatus(String key, String status) {
    statusKey = key;
    statusPrintedAt = now;
    println(status);
  }

  @Override
  public void onBatchDropped(RollDecision.Execute batch, List<BlockedNode> blockedNodes) {
    onNodeEvent(
        batch.time(),
        "batch postponed by the final safety check: " + blockedNodes.getFirst().message());
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    now = batch.time();
    statusKey = "";
    statusPrintedAt = now;
    if (verbose) {
      RollTable.format(batch.nodes()).forEach(this::printDetail);
    }
    RollNotices.configWarnings(batch.nodes()).forEach(this::printOnce);
    // Printed only before the first restart. Later, a probe may fail just because its node is down.
    if (positions.isEmpty()) {
      for (String clause : UnverifiedChecks.listenerWarnings(batch.nodes())) {
        printOnce("Cannot verify " + clause);
      }
    }
    if (!printedLimits) {
      printedLimits = true;
      UnverifiedChecks.describeLimits(batch.nodes())
          .ifPresent(limits -> println("Note: " + limits));
    }
    printIfVerbose(batch.message());
    if (verbose) {
      RollTable.formatBlocked(batch.blocked()).forEach(this::printDetail);
    }
    for (NodeAssessment node : batch.nodes()) {
      RequiredAction action = batch.targets().get(node.nodeId());
      if (action != null) {
        onActionStarted(node, action, batch.stage());
      }
    }
    for (var warning : batch.warnings()) {
      println("  warning: " + warning.message());
    }
    for (var exemption : batch.exempted()) {
      println("  safety check bypassed by an exemption: " + exemption.message());
    }
  }

  private void onActionStarted(NodeAssessment node, RequiredAction action, RollStage stage) {
    Optional<Restart> restart = Optional.empty();
    boolean onlyRequested = false;
    if (action instanceof RequiredAction.Restart(var reasons)) {
      restart = Optional.of(new Restart(now, node.processStartedAt(), reasons, node.isActive()));
      onlyRequested = reasons.stream().allMatch(RestartReason.Requested.class::isInstance);
    }
    startTiming(node.nodeId(), Change.of(restart, now, Baseline.NONE));
    if (terminal.interactive() && onlyRequested) {
      return; // The status line shows the restart, and the operator already knows the reason.
    }
    String role =
        stage == RollStage.ACTIVE_CONTROLLER && node.isController() ? "(active controller)  " : "";
    println(prefix(node.nodeId()) + role + action.message());
  }

  @Override
  public void onActionFailed(int nodeId, String reason) {
    println("action on node " + nodeId + " failed: " + reason);
  }

  @Override
  public void onUnrelatedTrouble(Incident trouble) {
    now = trouble.time();
    println("Warning: " + trouble.message());
  }

  @Override
  public void onUnverifiedPod(Instant time, String message) {
    now = time;
    println("Not verified: " + message);
  }

  @Override
  public void onRollbackStarted(int nodeId, String cause) {
    timings.remove(nodeId);
    println(cause + ". Rolling it back.");
  }

  @Override
  public void onNodeEvent(Instant time, String message) {
    if (time.isAfter(now)) {
      now = time;
    }
    printIfVerbose(message);
  }

  @Override
  public void onHostEvent(Instant time, String message) {
    now = time;
    println(message);
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    eraseStatus();
    timings.clear();
    positions.clear();
    beforeFirstBatch = false;
    plan = Optional.empty();
    totalNodes = 0;
  }

  /** Returns the start of a line about a node. Only restarts are numbered, as in "[2/5] node 3". */
  private String prefix(int nodeId) {
    Timing timing = timings.get(nodeId);
    Integer position = positions.get(nodeId);
    if (position == null || (timing != null && timing.change().isUpdate())) {
      return "node " + nodeId + "  ";
    }
    return "[%d/%d] node %d  ".formatted(position, Math.max(totalNodes, positions.size()), nodeId);
  }

  private void printOnce(String warning) {
    printedWarnings.takeNew(List.of(warning)).forEach(this::println);
  }

  private void printIfVerbose(String line) {
    if (verbose) {
      println(line);
    }
  }

  private void println(String line) {
    printDetail(timeFormat.format(now) + line);
  }

  private void printDetail(String line) {
    eraseStatus();
    terminal.err().println(line);
  }

  private void eraseStatus() {
    if (statusShown) {
      statusShown = false;
      terminal.err().print(ERASE_LINE);
      terminal.err().flush();
    }
  }
}
