package dev.sluice.planner;

import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.NodeHistory.Outstanding;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.RecoveryStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Determines the state and required action of each node. */
final class NodeClassifier {

  /** With a larger skew, timestamps cannot be used to order events. */
  private static final Duration CLOCKS_DIFFER = Duration.ofSeconds(10);

  private final Instant now;
  private final Observed<PartitionTable> partitions;
  private final ClusterSnapshot view;
  private final RollHistory memory;
  private final RollPolicy policy;
  private final RollTimeouts patience;

  /** Creates a classifier for a snapshot from which stale observations have been removed. */
  NodeClassifier(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    this.now = view.now();
    this.partitions = view.partitions();
    this.view = view;
    this.memory = memory;
    this.policy = policy;
    this.patience = policy.patience();
  }

  List<NodeAssessment> assess() {
    return view.servers().values().stream().map(this::assess).toList();
  }

  private NodeAssessment assess(NodeStatus server) {
    NodeHistory known = memory.of(server.id());
    int lacking = lacking(server);
    NodeState condition = condition(server, known, lacking);
    Optional<Instant> process =
        server.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
            ? Optional.of(platform.since())
            : Optional.empty();
    return new NodeAssessment(
        server.id(),
        server.roles(),
        condition,
        need(server, known, condition),
        server.configuration() instanceof Known<ConfigDiff>(ConfigDiff differ, _)
            ? Optional.of(policy.frozen().contains(server.id()) ? differ.skipped() : differ)
            : Optional.empty(),
        process,
        Math.max(0, lacking),
        server.broker() && server.fenced() instanceof Known<Boolean>(Boolean fenced, _) && fenced,
        known
            .outstanding()
            .map(outstanding -> awaited(outstanding, known, condition, process))
            .orElse(Awaited.NO));
  }

  private NodeState condition(NodeStatus server, NodeHistory known, int lacking) {
    return switch (server.platform()) {
      case Missing<PlatformStatus>(String why) -> new NodeState.Unknown("its platform: " + why);
      case Known<PlatformStatus>(PlatformStatus platform, _) when fromTheFuture(platform) ->
          new NodeState.Unknown(clocksDiffer(platform));
      case Known<PlatformStatus>(PlatformStatus platform, _) when platform.running() ->
          running(server, platform, known, lacking);
      case Known<PlatformStatus>(PlatformStatus platform, _) -> notRunning(platform);
    };
  }

  private boolean fromTheFuture(PlatformStatus platform) {
    return platform.since().isAfter(now.plus(CLOCKS_DIFFER));
  }

  private static String clocksDiffer(PlatformStatus platform) {
    return "by its clock it began at " + platform.since() + ", so the clocks differ";
  }

  private NodeState notRunning(PlatformStatus platform) {
    return switch (platform.phase()) {
      case CANNOT_START -> new NodeState.NotRunning(said(platform.why()), platform.since());
      case ABSENT, PENDING ->
          lasts(platform.since(), patience.startGrace())
              ? new NodeState.NotRunning(
                  "not started for "
                      + PlanFormat.duration(patience.startGrace())
                      + ": "
                      + said(platform.why()),
                  platform.since())
              : new NodeState.Starting(platform.since());
      case RUNNING -> throw new IllegalStateException("expected a phase without a process");
    };
  }

  private static String said(String why) {
    return why.isBlank() ? "the platform says no more" : why;
  }

  private NodeState running(
      NodeStatus server, PlatformStatus platform, NodeHistory known, int lacking) {
    if (server.recovery() instanceof Known<RecoveryStatus>(RecoveryStatus recovery, _)
        && recovery.recovering()) {
      return recovering(recovery, known);
    }
    if (!platform.ready()) {
      return notServing(server, platform, "the platform says that it is not ready");
    }
    return switch (server.answering()) {
      case Missing<Boolean>(String why) -> new NodeState.Unknown("whether it answers: " + why);
      case Known<Boolean>(Boolean answers, _) when !answers ->
          notServing(server, platform, "it does not answer");
      case Known<Boolean> _ -> serving(server, platform, known, lacking);
    };
  }

  private NodeState recovering(RecoveryStatus recovery, NodeHistory known) {
    NodeState seen =
        new NodeState.Recovering(recovery.logs(), recovery.segments(), Optional.empty());
    Instant moved =
        RestartProgress.after(known.progress(), seen, now).map(RestartProgress::at).orElse(now);
    Duration still = Duration.between(moved, now);
    return still.compareTo(patience.recoveryStallMax()) < 0
        ? seen
        : new NodeState.Recovering(recovery.logs(), recovery.segments(), Optional.of(still));
  }

  /**
   * A node is not ready only if the probe rules out log recovery. If the probe fails, the state is
   * unknown.
   */
  private NodeState notServing(NodeStatus server, PlatformStatus platform, String why) {
    if (!lasts(platform.since(), patience.startGrace())) {
      return new NodeState.Starting(platform.since());
    }
    return switch (server.recovery()) {
      case Known<RecoveryStatus> _ -> new NodeState.NotReady(why, platform.since());
      case Missing<RecoveryStatus>(String silence) ->
          new NodeState.Unknown(why + ", and whether it recovers is not known: " + silence);
    };
  }

  private NodeState serving(
      NodeStatus server, PlatformStatus platform, NodeHistory known, int lacking) {
    if (server.broker()) {
      switch (server.fenced()) {
        case Missing<Boolean>(String why) -> {
          return new NodeState.Unknown("whether it is fenced: " + why);
        }
        case Known<Boolean>(Boolean fenced, _) when fenced -> {
          return new NodeState.CatchingUp(true, 0, Optional.empty());
        }
        case Known<Boolean> _ -> {}
      }
    }
    return settling(server, platform, known, lacking);
  }

  private NodeState settling(
      NodeStatus server, PlatformStatus platform, NodeHistory known, int lacking) {
    if (known.outstanding().isPresent() && server.broker()) {
      if (lacking < 0) {
        return new NodeState.CatchingUp(
            false, NodeState.CatchingUp.LACKING_UNKNOWN, Optional.empty());
      }
      int more = lacking - known.outstanding().get().lacking();
      if (more > 0) {
        return new NodeState.CatchingUp(false, more, Optional.empty());
      }
    }
    Instant since =
        known.outstanding().isPresent() ? known.settledSince().orElse(now) : platform.since();
    return lasts(since, patience.steadyHold())
        ? new NodeState.Steady()
        : new NodeState.CatchingUp(false, 0, Optional.of(since));
  }

  private int lacking(NodeStatus server) {
    return switch (partitions) {
      case Known<PartitionTable>(PartitionTable read, _) -> read.outOfSync(server.id());
      case Missing<PartitionTable> _ -> NodeState.CatchingUp.LACKING_UNKNOWN;
    };
  }

  private boolean lasts(Instant since, Duration atLeast) {
    return Duration.between(since, now).compareTo(atLeast) >= 0;
  }

  private RequiredAction need(NodeStatus server, NodeHistory known, NodeState condition) {
    List<RestartReason> reasons = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    switch (server.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _) -> {
        platformReasons(platform, known, reasons);
        if (fromTheFuture(platform) && !platform.asked().isEmpty()) {
          // The node may already have restarted since the request.
          unknown.add(clocksDiffer(platform));
        }
      }
      case Missing<PlatformStatus>(String why) -> unknown.add("its platform: " + why);
    }
    List<ConfigOperation> operations = List.of();
    switch (server.configuration()) {
      case Known<ConfigDiff>(ConfigDiff differ, _) -> {
        operations = differ.operations();
        if (!differ.readOnly().isEmpty()) {
          reasons.add(new RestartReason.KeysDiffer(differ.readOnly()));
        }
      }
      case Missing<ConfigDiff>(String why) -> unknown.add("its configuration: " + why);
    }
    if (!operations.isEmpty()
        && known.reconfiguredAt().isPresent()
        && known.reconfigurations() >= policy.maxReconfigurations()) {
      reasons.add(
          new RestartReason.ChangeHadNoEffect(
              operations.stream().map(ConfigOperation::key).distinct().toList()));
    }
    if (condition instanceof NodeState.NotReady(String why, _)) {
      reasons.add(new RestartReason.DoesNotServe(why));
    }
    if (!reasons.isEmpty()) {
      return new RequiredAction.Restart(reasons);
    }
    if (!operations.isEmpty()) {
      return new RequiredAction.Reconfigure(operations);
    }
    return unknown.isEmpty()
        ? new RequiredAction.Nothing()
        : new RequiredAction.Undetermined(String.join("; ", unknown));
  }

  private static void platformReasons(
      PlatformStatus platform, NodeHistory known, List<RestartReason> reasons) {
    if (!platform.revisionRunning().equals(platform.revisionDesired())) {
      reasons.add(
          new RestartReason.RevisionDiffers(
              platform.revisionRunning(), platform.revisionDesired()));
    }
    for (PlatformStatus.Asked asked : platform.asked()) {
      var reason = new RestartReason.Asked(asked.kind(), asked.detail(), asked.at());
      boolean done =
          platform.running()
              && (platform.since().isAfter(asked.at()) || known.restartedFor(reason, platform));
      if (!done) {
        reasons.add(reason);
      }
    }
  }

  private Awaited awaited(
      Outstanding outstanding, NodeHistory known, NodeState condition, Optional<Instant> process) {
    boolean same = process.isPresent() && process.equals(outstanding.process());
    boolean sameState =
        condition instanceof NodeState.Steady || condition instanceof NodeState.NotRunning;
    if (same && sameState) {
      return lasts(outstanding.at(), patience.actionGrace()) ? Awaited.NOT_BEGUN : Awaited.YES;
    }
    if (!same && condition instanceof NodeState.Steady) {
      return Awaited.RETURNED;
    }
    Instant moved =
        RestartProgress.after(known.progress(), condition, now)
            .map(RestartProgress::at)
            .orElse(outstanding.at());
    return lasts(moved, patience.returnBudget()) ? Awaited.OVERDUE : Awaited.YES;
  }
}
