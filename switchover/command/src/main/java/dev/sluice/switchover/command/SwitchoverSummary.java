package dev.sluice.switchover.command;

import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.command.compare.LogComparison;
import dev.sluice.switchover.protocol.ControlLog;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The state of a switchover in Kafka.
 *
 * @param phase {@code not_prepared}, {@code copying}, {@code cancelled}, {@code undecided}, {@code
 *     aborting}, {@code aborted}, {@code finishing} (committed, but the copies still have unlimited
 *     retention), {@code committed}, {@code finished} (the proxy's configuration has the map) or
 *     {@code unknown}
 * @param attempt the ID of the latest attempt, if any
 * @param fencedTopics the number of fenced topics on the source; absent if it was not read
 * @param mirrorLag an estimate of the records that the target lacks; absent after the move
 * @param error why a value is absent, the phase is unknown, or the mirror is not running
 */
public record SwitchoverSummary(
    String phase,
    @Nullable String attempt,
    @Nullable Long fencedTopics,
    @Nullable Long mirrorLag,
    @Nullable String error) {

  /** Reads the state. Only the target must be reachable. */
  public static SwitchoverSummary read(MoveEndpoints endpoints)
      throws IOException, InterruptedException {
    MoveScope scope;
    try {
      scope = endpoints.recallScope();
    } catch (MoveEndpoints.FinishedException _) {
      return new SwitchoverSummary("finished", null, null, null, null);
    }
    var log = ControlTopic.controlLog(endpoints.target(), scope).read();
    var phase =
        switch (log.state()) {
          case EMPTY -> "not_prepared";
          case READY -> "copying";
          case STARTED -> "undecided";
          case ABORTED -> "aborting";
          case UNFENCED -> "aborted";
          case COMMITTED -> "finishing";
          case FINISHED -> "committed";
          case CANCELLED -> "cancelled";
        };
    var attempt = log.attempt().isEmpty() ? null : log.attempt();
    try {
      var source = endpoints.source().topology().only(scope::moves);
      long fenced = endpoints.source().findFenced(source.topics().keySet()).size();
      var fence = ControlTopic.fenceLog(endpoints.source(), scope.prefix()).read();
      if (fence.isUnfinished() && !fence.attempt().equals(log.attempt())) {
        return new SwitchoverSummary(
            "unknown",
            fence.attempt(),
            fenced,
            null,
            "The source has an attempt that the control log does not have.");
      }
      Long lag = null;
      if (!log.isCommitted() && log.isPrepared()) {
        var copies = endpoints.target().topology();
        var partitions =
            source.partitions().stream().filter(it -> copies.partition(it).isPresent()).toList();
        lag =
            new LogComparison(
                    new KafkaLogReader(endpoints.source()),
                    new KafkaLogReader(endpoints.target()),
                    Duration.ZERO,
                    _ -> {})
                .estimateLag(partitions).values().stream()
                    .mapToLong(LogComparison.Lag::behind)
                    .sum();
      }
      return new SwitchoverSummary(
          phase,
          attempt,
          fenced,
          lag,
          log.state() == ControlLog.State.READY ? findMirrorProblem(endpoints) : null);
    } catch (IOException e) {
      return new SwitchoverSummary(phase, attempt, null, null, e.getMessage());
    }
  }

  private static @Nullable String findMirrorProblem(MoveEndpoints endpoints)
      throws InterruptedException {
    try {
      var status = endpoints.mirror().status();
      return status.filter(ConnectMirror.Status::running).isPresent()
          ? null
          : status
              .flatMap(ConnectMirror.Status::failure)
              .orElse("The mirror is not running. 'sluice switchover prepare' starts it.");
    } catch (IOException e) {
      return e.getMessage();
    }
  }
}
