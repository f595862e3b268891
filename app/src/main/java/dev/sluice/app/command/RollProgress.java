package dev.sluice.app.command;

import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.NodeState;
import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.WaitReason;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Prints the progress of a roll: all nodes before each batch, and state changes and wait reasons in
 * between.
 */
final class RollProgress implements RollListener {

  private static final int BAR_WIDTH = 20;

  private final Terminal terminal;
  private final Map<Integer, String> conditions = new HashMap<>();
  private String said = "";
  private int most;

  RollProgress(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    for (var server : plan.servers()) {
      var now = kind(server.condition());
      var before = conditions.put(server.server(), now);
      if (before != null && !before.equals(now)) {
        tell(plan, "server " + server.server() + " is " + server.condition().sentence());
      }
    }
    if (plan instanceof RollDecision.Hold hold) {
      var now = kind(hold.why());
      if (!now.equals(said)) {
        said = now;
        tell(plan, plan.sentence());
      }
    }
  }

  @Override
  public void dropped(RollDecision.Act act, List<BlockedNode> objections) {
    said = "";
    tell(act, "not now, a second look spoke against it: " + objections.getFirst().sentence());
  }

  @Override
  public void acting(RollDecision.Act act) {
    said = "";
    terminal.err().println();
    RollTable.of(act.servers()).forEach(terminal.err()::println);
    tell(act, act.sentence());
    act.blocked().forEach(each -> terminal.err().println("  passed over: " + each.sentence()));
  }

  @Override
  public void acted(RollDecision.Act act, List<Actuator.Performed> performed) {
    for (var each : performed) {
      each.failure().ifPresent(why -> tell(act, "server " + each.server() + " could not: " + why));
    }
  }

  private void tell(RollDecision plan, String what) {
    terminal.err().println(RollTable.plainly(plan.at() + " " + bar(plan) + " " + what));
  }

  /** Formats the share of nodes that needed an action and have completed it. */
  private String bar(RollDecision plan) {
    int left =
        (int)
            plan.servers().stream()
                .filter(
                    server ->
                        !(server.need() instanceof RequiredAction.Nothing)
                            || server.awaited() == Awaited.YES)
                .count();
    most = Math.max(most, left);
    int done = most == 0 ? BAR_WIDTH : BAR_WIDTH * (most - left) / most;
    return "["
        + "#".repeat(done)
        + "-".repeat(BAR_WIDTH - done)
        + "] "
        + (most - left)
        + "/"
        + most;
  }

  /** Includes the log count during recovery, so that each recovered log is reported. */
  private static String kind(NodeState condition) {
    return condition instanceof NodeState.Recovering recovering
        ? condition.name() + recovering.logs()
        : condition.name();
  }

  /** Excludes timestamps, which change with every observation. */
  private static String kind(WaitReason why) {
    return switch (why) {
      case WaitReason.AwaitingReturn(var servers) ->
          servers.stream().map(NodeAssessment::server).toList().toString();
      case WaitReason.EverythingBlocked(var blocked) ->
          blocked.stream()
              .map(each -> each.server() + each.why().getClass().getSimpleName())
              .toList()
              .toString();
      case WaitReason.OutOfWindow _, WaitReason.AnotherRoll _ -> why.sentence();
    };
  }
}
