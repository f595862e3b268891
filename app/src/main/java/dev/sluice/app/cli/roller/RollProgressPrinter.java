package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Terminal;
import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RecoveryEvidence;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.UnverifiedChecks;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * Prints one line for each event of a roll, with the local time. A terminal shows the current wait
 * in a last line that is updated in place.
 */
public final class RollProgressPrinter implements RollListener {

  /** How often a log gets a line about a wait whose details keep changing. */
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(30);

  /** A log shows at once that a wait of this many seconds has begun. */
  private static final long LONG_WAIT_SECONDS = 20;

  /** Keeps the status on one line of a terminal, so that it can be erased. */
  private static final int STATUS_WIDTH = 79;

  /**
   * A log repeats the status, so it gets a summary. A halt and {@code roll status} give the rest.
   */
  private static final int LOGGED_STATUS_WIDTH = 160;

  private static final String ERASE_LINE = "\r\u001b[K";

  private final Terminal terminal;
  private final boolean verbose;
  private final DateTimeFormatter timeFormat;
  private final Map<Integer, Timing> timings = new TreeMap<>();
  private final Map<Integer, String> nodeStates = new HashMap<>();
  private final Set<Integer> begunIds = new HashSet<>();
  private final Set<String> printedWarnings = new HashSet<>();
  private Instant now = Instant.EPOCH;
  private int totalNodes;
  private String statusKey = "";
  private String waitMessage = "";
  private Instant statusPrintedAt = Instant.MIN;
  private boolean statusShown;
  private boolean warnedOfUnsafeStop;

  /** A change in progress, with the end of each of its phases that was seen. */
  private record Timing(Change change, Instant startedAt, Map<String, Instant> phaseEnds) {}

  public RollProgressPrinter(Terminal terminal, boolean verbose) {
    this(terminal, verbose, ZoneId.systemDefault());
  }

  RollProgressPrinter(Terminal terminal, boolean verbose, ZoneId zone) {
    this.terminal = terminal;
    this.verbose = verbose;
    this.timeFormat = DateTimeFormatter.ofPattern("HH:mm:ss ", Locale.ROOT).withZone(zone);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    now = decision.time();
    for (var node : decision.nodes()) {
      // An earlier run may have begun the change.
      if (node.isChanging()
          && !timings.containsKey(node.nodeId())
          && !(decision instanceof RollDecision.Halt)) {
        begin(node.nodeId(), node.change().pending().orElseThrow());
      }
    }
    long remaining =
        decision.nodes().stream()
            .filter(node -> node.selected() && !begunIds.contains(node.nodeId()))
            .filter(node -> node.requiredAction() instanceof RequiredAction.Restart)
            .count();
    totalNodes = Math.max(totalNodes, begunIds.size() + (int) remaining);
    for (var node : decision.nodes()) {
      var state =
          node.state() instanceof NodeState.CatchingUp waiting
              ? waiting.check().label()
              : node.state().label();
      if (!state.equals(Objects.requireNonNullElse(nodeStates.put(node.nodeId(), state), state))) {
        onNodeEvent(now, "node " + node.nodeId() + " is " + node.stateMessage());
      }
      var timing = timings.get(node.nodeId());
      if (timing != null) {
        update(node, timing, decision);
      }
    }
    if (decision instanceof RollDecision.Wait wait) {
      printWait(wait);
    }
  }

  private void begin(int nodeId, Change change) {
    if (!change.isUpdate()) {
      begunIds.add(nodeId);
    }
    timings.put(nodeId, new Timing(change, now, new LinkedHashMap<>()));
  }

  private void update(NodeAssessment node, Timing timing, RollDecision decision) {
    boolean accepted = node.hasPassed();
    if (!timing.change().isUpdate()) {
      recordPhases(node, timing, accepted);
    }
    boolean blamed =
        decision instanceof RollDecision.Halt halt
            && !(halt.reason() instanceof HaltReason.RolledBack)
            && halt.reason().nodeIds().contains(node.nodeId());
    var elapsed = PlannerMessageFormat.duration(Duration.between(timing.startedAt(), now));
    if (node.change() instanceof NodeChange.Accepted(var unverified) && !blamed) {
      println(
          prefix(node.nodeId())
              + (timing.change().isUpdate() ? "reconfigured, " : "")
              + "OK in "
              + elapsed
              + phases(timing));
      onNodeEvent(now, describeAcceptance(node, unverified));
    } else if (blamed || node.change() instanceof NodeChange.Failed) {
      println(prefix(node.nodeId()) + "FAILED after " + elapsed + phases(timing));
    } else if (node.change() instanceof NodeChange.Untouched) {
      println(prefix(node.nodeId()) + "did not restart");
    }
    if (blamed || !isUnderway(node)) {
      timings.remove(node.nodeId());
    }
  }

  private static boolean isUnderway(NodeAssessment node) {
    return node.change() instanceof NodeChange.Applying
        || node.change() instanceof NodeChange.Verifying
        || node.change() instanceof NodeChange.Finishing;
  }

  private void recordPhases(NodeAssessment node, Timing timing, boolean accepted) {
    var ends = timing.phaseEnds();
    if (node.processStartedAt().isEmpty()
        || node.processStartedAt()
            .equals(timing.change().restart().orElseThrow().processStartedAt())) {
      return;
    }
    ends.putIfAbsent("stop", now);
    if (node.state().isServing()) {
      ends.putIfAbsent("start", now);
    }
    if (accepted || node.change().progress().hasReached(Check.OFFLINE_PARTITIONS)) {
      ends.putIfAbsent("sync", now);
    }
    if (accepted || node.isSoaking()) {
      ends.putIfAbsent(node.isBroker() ? "leadership" : "watch", now);
    }
    if (node.isSoaking()
        || (node.change() instanceof NodeChange.Accepted && ends.containsKey("soak"))) {
      ends.put("soak", now);
    }
  }

  private static String phases(Timing timing) {
    var phases = new StringJoiner(", ", " (", ")").setEmptyValue("");
    Instant start = timing.startedAt();
    for (var phase : timing.phaseEnds().entrySet()) {
      var duration = Duration.between(start, phase.getValue());
      phases.add(
          phase.getKey()
              + " "
              + (duration.toSeconds() == 0 ? "0s" : PlannerMessageFormat.duration(duration)));
      start = phase.getValue();
    }
    return phases.toString();
  }

  private static String describeAcceptance(NodeAssessment node, Map<Check, String> unverified) {
    var text =
        new StringBuilder(
            "node " + node.nodeId() + " is accepted, because no check finds it worse than before");
    unverified.forEach(
        (check, reason) ->
            text.append("; not verified: ").append(check.label()).append(", ").append(reason));
    return text.toString();
  }

  private void printWait(RollDecision.Wait wait) {
    if (wait.reason() instanceof WaitReason.MaintenanceInProgress maintenance) {
      maintenance
          .warning()
          .filter(_ -> !warnedOfUnsafeStop)
          .ifPresent(warning -> println("WARNING: " + warning));
      warnedOfUnsafeStop = maintenance.warning().isPresent();
    }
    var changing =
        wait.nodes().stream()
            .filter(node -> node.isChanging() && timings.containsKey(node.nodeId()))
            .findFirst();
    boolean due = !now.isBefore(statusPrintedAt.plus(STATUS_INTERVAL));
    if (changing.isEmpty()) {
      var key =
          wait.reason() instanceof WaitReason.AllBlocked(var blocked)
              ? blocked.stream()
                  .map(node -> node.nodeId() + " " + node.reason().getClass().getSimpleName())
                  .toList()
                  .toString()
              : wait.reason().getClass().getSimpleName();
      if (!key.equals(statusKey) || (due && !wait.message().equals(waitMessage))) {
        waitMessage = wait.message();
        printStatus(key, waitMessage);
      }
      return;
    }
    var node = changing.get();
    var step =
        wait.reason() instanceof WaitReason.MaintenanceInProgress(var steps, _)
            ? Optional.ofNullable(steps.get(node.nodeId()))
            : Optional.<MaintenanceStep>empty();
    boolean recovering = node.state() instanceof NodeState.Recovering;
    var activity = node.isReady() ? "waiting for it to stop" : node.stateMessage();
    if (step.isPresent() && !recovering) {
      activity = "running the " + step.get().description();
    }
    var status = prefix(node.nodeId()) + activity;
    // Every clean start runs the recovery threads for a moment, which is not worth a line.
    boolean hasWorkLeft =
        node.state() instanceof NodeState.Recovering(RecoveryEvidence.Metrics _, _);
    var longWait = hasWorkLeft ? "recovery" : "";
    if (node.isSoaking()
        || (node.state() instanceof NodeState.CatchingUp(var check, _, long seconds)
            && check == Check.READY_TIME
            && seconds >= LONG_WAIT_SECONDS)) {
      longWait = node.isSoaking() ? "soak" : "watch";
    }
    if (terminal.interactive()) {
      terminal.err().print(ERASE_LINE + abbreviate(status, STATUS_WIDTH));
      terminal.err().flush();
      statusShown = true;
    } else if (due || (!longWait.isEmpty() && !statusKey.equals(longWait))) {
      printStatus(longWait, abbreviate(status, LOGGED_STATUS_WIDTH));
    }
  }

  private static String abbreviate(String status, int width) {
    String line = RollTable.truncateTimestamps(status);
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
    RollNotices.configWarnings(batch.nodes()).stream()
        .filter(printedWarnings::add)
        .forEach(this::println);
    // Printed only before the first restart. Later, a probe may fail just because its node is down.
    if (begunIds.isEmpty()) {
      UnverifiedChecks.describeLimits(batch.nodes()).stream()
          .map(clause -> "Cannot verify " + clause)
          .filter(printedWarnings::add)
          .forEach(this::println);
    }
    onNodeEvent(now, batch.message());
    if (verbose) {
      batch.blocked().forEach(node -> RollTable.format(node).forEach(this::printDetail));
    }
    for (var node : batch.nodes()) {
      var action = batch.targets().get(node.nodeId());
      if (action == null) {
        continue;
      }
      var restart =
          action instanceof RequiredAction.Restart(var reasons)
              ? Optional.of(new Restart(now, node.processStartedAt(), reasons, node.isActive()))
              : Optional.<Restart>empty();
      begin(node.nodeId(), Change.of(restart, now, Baseline.NONE));
      // On a terminal, the status line already shows a restart that was simply requested.
      if (!terminal.interactive()
          || restart.isEmpty()
          || !restart.get().reasons().stream()
              .allMatch(RestartReason.Requested.class::isInstance)) {
        println(
            prefix(node.nodeId())
                + (batch.stage() == RollStage.ACTIVE_CONTROLLER ? "(active controller)  " : "")
                + action.message());
      }
    }
    batch.warnings().forEach(warning -> println("  warning: " + warning.message()));
    batch
        .exempted()
        .forEach(
            exemption ->
                println("  safety check bypassed by an exemption: " + exemption.message()));
  }

  @Override
  public void onActionFailed(int nodeId, String reason) {
    println("action on node " + nodeId + " failed: " + reason);
  }

  @Override
  public void onRollbackStarted(int nodeId, String cause) {
    timings.remove(nodeId);
    println(cause + ". Rolling it back.");
  }

  @Override
  public void onNodeEvent(Instant time, String message) {
    now = time.isAfter(now) ? time : now;
    if (verbose) {
      println(message);
    }
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    eraseStatus();
    timings.clear();
    begunIds.clear();
    totalNodes = 0;
  }

  private String prefix(int nodeId) {
    var timing = timings.get(nodeId);
    return timing != null && timing.change().isUpdate()
        ? "node " + nodeId + "  "
        : "[%d/%d] node %d  "
            .formatted(begunIds.size(), Math.max(totalNodes, begunIds.size()), nodeId);
  }

  private void println(String line) {
    printDetail(timeFormat.format(now) + line);
  }

  private void printDetail(String line) {
    eraseStatus();
    terminal.err().println(RollTable.truncateTimestamps(line));
  }

  private void eraseStatus() {
    if (statusShown) {
      statusShown = false;
      terminal.err().print(ERASE_LINE);
      terminal.err().flush();
    }
  }
}
