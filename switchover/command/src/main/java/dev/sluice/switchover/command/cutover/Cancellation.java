package dev.sluice.switchover.command.cutover;

import static java.util.Objects.requireNonNull;

import dev.sluice.switchover.command.check.Preparation;
import dev.sluice.switchover.command.check.Refusals;
import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.Tasks;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.protocol.CancelState;
import dev.sluice.switchover.protocol.CancelState.Result;
import dev.sluice.switchover.protocol.CancelState.Step;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.DeletionLease;
import dev.sluice.switchover.protocol.FenceLog;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps that {@link CancelState} decides. Use each object once. */
public final class Cancellation {

  private static final Logger LOG = LoggerFactory.getLogger(Cancellation.class);

  private final MoveEndpoints endpoints;
  private final MoveScope scope;
  private final SwitchoverOperator operator;
  private final ControlTopic<ControlLog> controlLog;
  private final ControlTopic<FenceLog> sourceLog;
  private final ControlTopic<FenceLog> targetLog;

  /** The copies that the move has created, with their IDs. */
  private final SortedMap<String, Uuid> created = new TreeMap<>();

  /** The copies that existed before the move, with the settings that they had then. */
  private final SortedMap<String, TopicSettings> adopted = new TreeMap<>();

  /** The copies that are not deleted, including the adopted ones. */
  private final SortedSet<String> kept = new TreeSet<>();

  private String mirrorId = "";

  /**
   * What the command has done.
   *
   * @param deletedTopics the copies that it has deleted
   * @param keptTopics the copies that existed before the move, or that may hold records that exist
   *     nowhere else
   */
  public record Outcome(List<String> deletedTopics, List<String> keptTopics) {}

  public Cancellation(MoveEndpoints endpoints, MoveScope scope, SwitchoverOperator operator) {
    this.endpoints = endpoints;
    this.scope = scope;
    this.operator = operator;
    this.controlLog = ControlTopic.controlLog(endpoints.target(), scope);
    this.sourceLog = ControlTopic.fenceLog(endpoints.source(), scope.prefix());
    this.targetLog = ControlTopic.fenceLog(endpoints.target(), scope.prefix());
  }

  /**
   * Ends the move, if there is one.
   *
   * @throws IOException with a message for the operator. The command can be repeated.
   */
  public Outcome run() throws IOException, InterruptedException {
    var state = CancelState.start(Instant.now());
    while (state.step() != Step.DONE) {
      var current = state;
      var result =
          Tasks.within(Duration.between(Instant.now(), state.deadline()), () -> execute(current))
              .orElse(
                  new Result.Failed(
                      "Step %s has timed out. Try again."
                          .formatted(state.step().name().toLowerCase(Locale.ROOT))));
      state = state.next(result, scope.controlTopic(), Instant.now());
      LOG.debug("{} has ended with {}; next is {}", current.step(), result, state.step());
    }
    Refusals.requireNone(state.problem().stream().toList());
    return new Outcome(List.copyOf(created.keySet()), List.copyOf(kept));
  }

  private Result execute(CancelState state) throws IOException, InterruptedException {
    return switch (state.step()) {
      case READ -> read();
      case CONFIRM ->
          !state.control().isPrepared() || operator.confirmCancellation(created.keySet())
              ? new Result.Succeeded()
              : new Result.Failed(
                  "The move was not cancelled. Without a terminal, confirm with --yes.");
      case DELETE_MIRROR -> deleteMirror();
      case LEASE -> new Result.Leased(controlLog.append(DeletionLease.RECORD), sourceLog.read());
      case DELETE_COPIES -> deleteCopies(state.deadline());
      case END_MOVE -> new Result.Ended(controlLog.append(state.endRecord()));
      case RELEASE_TARGET -> new Result.Released(targetLog.append(state.target().cancelled()));
      case DONE -> throw new IllegalStateException(state.toString());
    };
  }

  private Result read() throws IOException, InterruptedException {
    var control = controlLog.read();
    if (control.isCommitted()) {
      return new Result.Read(
          control, FenceLog.empty(""), FenceLog.empty("")); // The source may be gone.
    }
    var source = endpoints.source().topology();
    var target = endpoints.target().topology();
    mirrorId = scope.mirrorId(source.clusterId(), target.clusterId());
    var copies = new TreeMap<>(Preparation.of(control, source.clusterId()).copies());
    copies.entrySet().removeIf(copy -> !target.has(copy.getKey(), copy.getValue().targetId()));
    var settings = endpoints.target().settings(copies.keySet());
    copies.forEach(
        (name, copy) -> {
          // A copy is safe to delete only if the source still has the original, and no other move,
          // such as a tenant's, has put the copy into use.
          boolean redundant =
              source.has(name, copy.sourceId())
                  && settings.containsKey(name)
                  && settings.get(name).isCopying();
          if (redundant && copy.created()) {
            created.put(name, target.idOf(name));
          } else {
            kept.add(name);
          }
          if (redundant && !copy.created()) {
            adopted.put(name, copy.ownSettings());
          }
        });
    var fence = sourceLog.read();
    if (!fence.isUnfinished()) {
      Refusals.requireNone(
          Refusals.ofFence(
              endpoints.source().settings(source.only(scope::moves).topics().keySet())));
    }
    return new Result.Read(control, fence, targetLog.read());
  }

  /**
   * Stops the connector before deleting it. Otherwise its tasks would keep writing for a moment,
   * and could recreate a deleted copy.
   */
  private Result deleteMirror() throws IOException, InterruptedException {
    var mirror = endpoints.mirror();
    if (mirror.status().filter(it -> it.id().equals(mirrorId)).isPresent()) {
      mirror.stop();
      mirror.delete();
    }
    return new Result.Succeeded();
  }

  private Result deleteCopies(Instant deadline) throws IOException, InterruptedException {
    var changes = new TreeMap<String, Map<String, Optional<String>>>();
    endpoints
        .target()
        .settings(adopted.keySet())
        .forEach(
            (name, settings) ->
                changes.put(
                    name, settings.endCopying(requireNonNull(adopted.get(name)).forTarget())));
    changes.values().removeIf(Map::isEmpty);
    long timeoutMs = Duration.between(Instant.now(), deadline).toMillis();
    if (timeoutMs <= 0) {
      return new Result.Failed("The command was suspended for too long. Try again.");
    }
    endpoints.target().alter(changes, new AlterConfigsOptions().timeoutMs((int) timeoutMs));
    endpoints.target().deleteTopics(created, deadline);
    return new Result.Succeeded();
  }
}
