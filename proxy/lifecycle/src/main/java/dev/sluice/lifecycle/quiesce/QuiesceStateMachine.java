package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceEvent.AcksZeroRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.QuiesceRequested;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.RequestRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseReceived;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Open;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quiescing;
import dev.sluice.lifecycle.quiesce.QuiesceState.Switched;
import java.util.ArrayList;
import java.util.List;

/**
 * Quiesces one connection, as a pure function of state and event.
 *
 * <p>{@link QuiesceEventApplier} first decides how to handle the reported request or response.
 * {@link QuiescePhaseRules} then changes the phase, sends local responses, and switches or closes
 * the connection.
 */
public final class QuiesceStateMachine {

  /** The initial state. */
  public static final QuiesceState OPEN = new Open();

  private QuiesceStateMachine() {}

  /** Returns the result of an event in the given state. Never throws. */
  public static QuiesceResult handle(QuiesceState state, QuiesceEvent event) {
    return switch (state) {
      case Open _ -> whileServing(state, List.of(), event);
      case Switched current -> whileServing(state, current.earlyResponses(), event);
      case Quiescing current ->
          whileQuiescing(new QuiesceResultBuilder(current, event.at()), event);
      case Closed _ -> whileClosed(state, event);
    };
  }

  private static QuiesceResult whileQuiescing(QuiesceResultBuilder builder, QuiesceEvent event) {
    QuiesceEventApplier.apply(builder, event);
    QuiescePhaseRules.advance(builder);
    return builder.build();
  }

  /** Passes traffic through, except for responses already sent locally during an earlier switch. */
  private static QuiesceResult whileServing(
      QuiesceState state, List<PendingRequest> earlyResponses, QuiesceEvent event) {
    return switch (event) {
      case QuiesceRequested requested -> {
        var builder = new QuiesceResultBuilder(requested, earlyResponses);
        QuiescePhaseRules.enterInitialPhase(builder);
        QuiescePhaseRules.advance(builder);
        yield builder.build();
      }
      case RequestRead _, AcksZeroRead _ ->
          QuiesceResult.of(state, QuiesceReason.NOT_QUIESCING, new QuiesceAction.Forward());
      case ResponseReceived response -> responseWhileServing(state, earlyResponses, response);
      case QuiesceEvent.OptionsTightened _,
          QuiesceEvent.BytesRead _,
          QuiesceEvent.AcksZeroWritten _,
          QuiesceEvent.ResponseQueued _,
          QuiesceEvent.ResponsesWritten _,
          QuiesceEvent.TimerExpired _,
          QuiesceEvent.OutputAcknowledged _,
          QuiesceEvent.ClientInputClosed _,
          QuiesceEvent.ClientDisconnected _,
          QuiesceEvent.UpstreamClosed _,
          QuiesceEvent.SwitchCompleted _,
          QuiesceEvent.SwitchFailed _ ->
          QuiesceResult.of(state, QuiesceReason.NOT_QUIESCING);
    };
  }

  private static QuiesceResult responseWhileServing(
      QuiesceState state, List<PendingRequest> earlyResponses, ResponseReceived response) {
    var remaining = new ArrayList<>(earlyResponses);
    if (state instanceof Switched(_, var report)
        && remaining.removeIf(pending -> pending.request().sequence() == response.sequence())) {
      return QuiesceResult.of(
          new Switched(remaining, QuiesceCounters.withBrokerResponseDiscarded(report)),
          QuiesceReason.EVENT_RECORDED,
          new QuiesceAction.DropResponse(response.sequence()));
    }
    return QuiesceResult.of(
        state, QuiesceReason.NOT_QUIESCING, new QuiesceAction.ForwardResponse(response.sequence()));
  }

  private static QuiesceResult whileClosed(QuiesceState state, QuiesceEvent event) {
    return switch (event) {
      case RequestRead _, AcksZeroRead _ ->
          QuiesceResult.of(state, QuiesceReason.CLOSING, new QuiesceAction.Discard());
      case ResponseReceived response ->
          QuiesceResult.of(
              state, QuiesceReason.CLOSING, new QuiesceAction.DropResponse(response.sequence()));
      case QuiesceRequested _,
          QuiesceEvent.OptionsTightened _,
          QuiesceEvent.BytesRead _,
          QuiesceEvent.AcksZeroWritten _,
          QuiesceEvent.ResponseQueued _,
          QuiesceEvent.ResponsesWritten _,
          QuiesceEvent.TimerExpired _,
          QuiesceEvent.OutputAcknowledged _,
          QuiesceEvent.ClientInputClosed _,
          QuiesceEvent.ClientDisconnected _,
          QuiesceEvent.UpstreamClosed _,
          QuiesceEvent.SwitchCompleted _,
          QuiesceEvent.SwitchFailed _ ->
          QuiesceResult.of(state, QuiesceReason.CLOSING);
    };
  }
}
