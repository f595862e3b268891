package dev.sluice.planner;

import dev.sluice.planner.config.ConfigChange;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The next step of a roll and the reason for it. */
public sealed interface RollDecision {

  /** Returns the time of the snapshot on which the decision is based. */
  Instant at();

  /** Returns the assessment of every node, ordered by node ID. */
  List<NodeAssessment> servers();

  /** Describes the decision in one line. */
  String sentence();

  /**
   * The roll is complete.
   *
   * @param leftAlone nodes that require an action but are excluded by the policy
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

  /** The roller must wait and observe the cluster again. */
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
   * The roller must act on the target nodes concurrently.
   *
   * @param targets the actions by node ID; either restarts or a single reconfiguration
   * @param notices the expected impact on availability
   * @param exempted the rule violations that the operator's exemptions allow
   * @param blocked the nodes that were passed over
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

  /** The roll must stop until the operator intervenes. */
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
