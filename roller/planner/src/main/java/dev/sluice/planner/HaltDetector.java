package dev.sluice.planner;

import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.NodeHistory.Outstanding;
import dev.sluice.planner.config.ConfigOperation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Detects the conditions that halt a roll. */
final class HaltDetector {

  private final Instant now;
  private final List<NodeAssessment> servers;
  private final RollHistory memory;
  private final RollPolicy policy;

  HaltDetector(Instant now, List<NodeAssessment> servers, RollHistory memory, RollPolicy policy) {
    this.now = now;
    this.servers = servers;
    this.memory = memory;
    this.policy = policy;
  }

  Optional<HaltReason> first() {
    return each(this::didNotComeBack)
        .or(() -> each(this::loop))
        .or(() -> each(this::tooManyRestarts))
        .or(() -> each(this::downAndCurrent))
        .or(() -> each(this::tooManyReconfigurations));
  }

  private Optional<HaltReason> each(
      java.util.function.Function<NodeAssessment, Optional<HaltReason>> look) {
    return servers.stream().map(look).flatMap(Optional::stream).findFirst();
  }

  private Optional<HaltReason> didNotComeBack(NodeAssessment server) {
    if (server.awaited() != Awaited.OVERDUE) {
      return Optional.empty();
    }
    Instant moved = memory.of(server.server()).progress().map(RestartProgress::at).orElse(now);
    return Optional.of(
        new HaltReason.DidNotComeBack(
            server.server(), server.condition(), Duration.between(moved, now)));
  }

  private Optional<HaltReason> loop(NodeAssessment server) {
    NodeHistory known = memory.of(server.server());
    List<RestartReason> cured =
        server.awaited() == Awaited.RETURNED
            ? known.outstanding().map(Outstanding::reasons).orElse(List.of())
            : known.cured();
    if (frozen(server)
        || !(server.need() instanceof RequiredAction.Restart(List<RestartReason> reasons))) {
      return Optional.empty();
    }
    return reasons.stream()
        .filter(
            reason -> server.awaited() != Awaited.YES && cured.stream().anyMatch(reason::repeats))
        .findFirst()
        .map(reason -> new HaltReason.Loop(server.server(), reason));
  }

  private Optional<HaltReason> tooManyRestarts(NodeAssessment server) {
    if (frozen(server)
        || server.awaited() == Awaited.YES
        || !(server.need() instanceof RequiredAction.Restart(List<RestartReason> reasons))) {
      return Optional.empty();
    }
    Map<String, Integer> restarts = memory.of(server.server()).restarts();
    return reasons.stream()
        .filter(reason -> restarts.getOrDefault(reason.kind(), 0) >= policy.maxRestarts())
        .findFirst()
        .map(
            reason ->
                new HaltReason.TooManyRestarts(
                    server.server(), reason, restarts.getOrDefault(reason.kind(), 0)));
  }

  private Optional<HaltReason> downAndCurrent(NodeAssessment server) {
    boolean down = server.condition() instanceof NodeState.NotRunning;
    boolean halts =
        down
            && !(server.need() instanceof RequiredAction.Restart)
            && server.awaited() != Awaited.YES
            && !frozen(server)
            && !policy.curesDownServers();
    return halts
        ? Optional.of(new HaltReason.DownAndCurrent(server.server(), server.condition()))
        : Optional.empty();
  }

  private Optional<HaltReason> tooManyReconfigurations(NodeAssessment node) {
    int attempts = memory.of(node.server()).reconfigurations();
    if (frozen(node)
        || attempts < policy.maxReconfigurations()
        || !(node.need() instanceof RequiredAction.Reconfigure(List<ConfigOperation> operations))) {
      return Optional.empty();
    }
    return Optional.of(
        new HaltReason.TooManyReconfigurations(
            node.server(), operations.stream().map(ConfigOperation::key).toList(), attempts));
  }

  private boolean frozen(NodeAssessment server) {
    return policy.frozen().contains(server.server());
  }
}
