package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceEvent.Marked;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.OneWayRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.RequestRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseCame;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Open;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quieting;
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
  public static QuiesceResult on(QuiesceState state, QuiesceEvent event) {
    return switch (state) {
      case Open _ -> whileServing(state, List.of(), event);
      case Switched now -> whileServing(state, now.late(), event);
      case Quieting now -> goOn(new QuiesceResultBuilder(now, event.at()), event);
      case Closed _ -> whileClosed(state, event);
    };
  }

  private static QuiesceResult goOn(QuiesceResultBuilder turn, QuiesceEvent event) {
    QuiesceEventApplier.take(turn, event);
    QuiescePhaseRules.follow(turn);
    return turn.end();
  }

  /** Passes traffic through, except for responses already sent locally during an earlier switch. */
  private static QuiesceResult whileServing(
      QuiesceState now, List<PendingRequest> late, QuiesceEvent event) {
    return switch (event) {
      case Marked marked -> {
        var turn = new QuiesceResultBuilder(marked, late);
        QuiescePhaseRules.begin(turn);
        QuiescePhaseRules.follow(turn);
        yield turn.end();
      }
      case RequestRead _, OneWayRead _ ->
          QuiesceResult.of(now, QuiesceReason.NOT_MARKED, new QuiesceAction.Forward());
      case ResponseCame came -> responseWhileServing(now, late, came);
      case QuiesceEvent.TermsTightened _,
          QuiesceEvent.BytesRead _,
          QuiesceEvent.OneWaysWritten _,
          QuiesceEvent.Answered _,
          QuiesceEvent.Written _,
          QuiesceEvent.TimerRang _,
          QuiesceEvent.ClientEnded _,
          QuiesceEvent.ClientLost _,
          QuiesceEvent.UpstreamEnded _,
          QuiesceEvent.SwitchMade _,
          QuiesceEvent.SwitchFailed _ ->
          QuiesceResult.of(now, QuiesceReason.NOT_MARKED);
    };
  }

  private static QuiesceResult responseWhileServing(
      QuiesceState now, List<PendingRequest> late, ResponseCame came) {
    var rest = new ArrayList<>(late);
    if (now instanceof Switched(_, var report)
        && rest.removeIf(each -> each.request().number() == came.number())) {
      return QuiesceResult.of(
          new Switched(rest, QuiesceCounters.withLateAnswerDropped(report)),
          QuiesceReason.NOTED,
          new QuiesceAction.Drop(came.number()));
    }
    return QuiesceResult.of(now, QuiesceReason.NOT_MARKED, new QuiesceAction.Pass(came.number()));
  }

  private static QuiesceResult whileClosed(QuiesceState now, QuiesceEvent event) {
    return switch (event) {
      case RequestRead _, OneWayRead _ ->
          QuiesceResult.of(now, QuiesceReason.OVER, new QuiesceAction.Discard());
      case ResponseCame came ->
          QuiesceResult.of(now, QuiesceReason.OVER, new QuiesceAction.Drop(came.number()));
      case Marked _,
          QuiesceEvent.TermsTightened _,
          QuiesceEvent.BytesRead _,
          QuiesceEvent.OneWaysWritten _,
          QuiesceEvent.Answered _,
          QuiesceEvent.Written _,
          QuiesceEvent.TimerRang _,
          QuiesceEvent.ClientEnded _,
          QuiesceEvent.ClientLost _,
          QuiesceEvent.UpstreamEnded _,
          QuiesceEvent.SwitchMade _,
          QuiesceEvent.SwitchFailed _ ->
          QuiesceResult.of(now, QuiesceReason.OVER);
    };
  }
}
