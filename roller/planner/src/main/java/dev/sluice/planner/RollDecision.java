package dev.sluice.planner;

import dev.sluice.planner.config.ConfigChange;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** What is to be done next, and why. */
public sealed interface RollDecision {

  /** The instant of the view that it was made from. */
  Instant at();

  /** What is thought of every server, by id. */
  List<NodeAssessment> servers();

  /** One sentence. */
  String sentence();

  /**
   * Nothing is left to do.
   *
   * @param leftAlone servers that need something and are frozen
   */
  record Done(Instant at, List<NodeAssessment> servers, List<BlockedNode> leftAlone)
      implements RollDecision {
    public Done {
      servers = List.copyOf(servers);
      leftAlone = List.copyOf(leftAlone);
    }

    @Override
    public String sentence() {
      List<String> drift = ConfigChecks.keys(servers, ConfigChange.Action.DRIFT);
      return "done"
          + BlockedNode.said(leftAlone)
          + (drift.isEmpty()
              ? ""
              : "; dynamic config drift left unchanged: " + String.join(", ", drift));
    }
  }

  /** Wait, and look again. */
  record Hold(Instant at, List<NodeAssessment> servers, WaitReason why) implements RollDecision {
    public Hold {
      servers = List.copyOf(servers);
    }

    @Override
    public String sentence() {
      return "hold: " + why.sentence();
    }
  }

  /**
   * Act on these servers, all together.
   *
   * @param targets what to do, by server; all restarts, or one reconfiguration
   * @param notices what is going to be missed meanwhile
   * @param exempted rules that were skipped because a person said so
   * @param blocked servers that had to be passed over
   */
  record Act(
      Instant at,
      List<NodeAssessment> servers,
      RollStage stage,
      SortedMap<Integer, RequiredAction> targets,
      List<AvailabilityWarning> notices,
      List<BlockedNode> exempted,
      List<BlockedNode> blocked)
      implements RollDecision {

    public Act {
      servers = List.copyOf(servers);
      targets = Collections.unmodifiableSortedMap(new TreeMap<>(targets));
      notices = List.copyOf(notices);
      exempted = List.copyOf(exempted);
      blocked = List.copyOf(blocked);
      if (targets.isEmpty()) {
        throw new IllegalArgumentException("expected a server to act on, found none; hold instead");
      }
    }

    RequiredAction need(int server) {
      RequiredAction need = targets.get(server);
      if (need == null) {
        throw new IllegalArgumentException(
            "expected one of " + targets.keySet() + ", found server " + server);
      }
      return need;
    }

    @Override
    public String sentence() {
      StringBuilder said = new StringBuilder(stage.sentence());
      targets.forEach(
          (id, need) -> said.append("; server ").append(id).append(": ").append(need.sentence()));
      notices.forEach(notice -> said.append("; ").append(notice.sentence()));
      exempted.forEach(
          skipped ->
              said.append("; against the rule, because told so: ").append(skipped.sentence()));
      return said.toString();
    }
  }

  /** Stop. Only a person goes on from here. */
  record Halt(Instant at, List<NodeAssessment> servers, HaltReason why) implements RollDecision {
    public Halt {
      servers = List.copyOf(servers);
    }

    @Override
    public String sentence() {
      return "halt: " + why.sentence();
    }
  }
}
