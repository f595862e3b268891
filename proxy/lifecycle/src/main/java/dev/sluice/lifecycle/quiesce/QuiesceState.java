package dev.sluice.lifecycle.quiesce;

import java.util.List;
import java.util.Optional;

/** How far a connection is with going quiet. A value. */
public sealed interface QuiesceState {

  /** The name in tables and views. */
  QuiescePhase phase();

  /** Nobody wants it to go quiet. */
  record Open() implements QuiesceState {
    @Override
    public QuiescePhase phase() {
      return QuiescePhase.OPEN;
    }
  }

  /**
   * On its way.
   *
   * @param phaseSince when it came into this phase
   * @param inFlight in the order of reading
   * @param late answered in the broker's place while the broker still owes a response
   * @param oneWays how many were read and not yet written upstream
   * @param whole as in {@link QuiesceEvent.BytesRead}
   * @param greeted whether some request beyond the handshake was answered
   * @param parked what waits for {@link QuiesceAction.ResumeReading}
   * @param readAt when a byte was last read from the client
   * @param movedAt when a byte was last read from or written to it
   * @param ringAt the time last asked for
   * @param outcome how it ends, once that is known
   * @param report what is counted so far
   */
  record Quieting(
      QuiescePhase phase,
      long phaseSince,
      long markedAt,
      QuiesceOptions terms,
      ClientTraits client,
      List<PendingRequest> inFlight,
      List<PendingRequest> late,
      int oneWays,
      boolean whole,
      boolean greeted,
      boolean clientEnded,
      boolean upstreamEnded,
      ThrottleState pause,
      DeferredRequest parked,
      long readAt,
      long movedAt,
      long ringAt,
      Optional<QuiesceOutcome> outcome,
      QuiesceReport report)
      implements QuiesceState {
    public Quieting {
      inFlight = List.copyOf(inFlight);
      late = List.copyOf(late);
    }
  }

  /**
   * Switched in place. Goes on like an open one, and can be marked again.
   *
   * @param late as above: a broker's response that is still owed is dropped when it comes
   */
  record Switched(List<PendingRequest> late, QuiesceReport report) implements QuiesceState {
    public Switched {
      late = List.copyOf(late);
    }

    @Override
    public QuiescePhase phase() {
      return QuiescePhase.SWITCHED;
    }
  }

  /** Over, with what it came to. */
  record Closed(QuiesceReport report) implements QuiesceState {
    @Override
    public QuiescePhase phase() {
      return QuiescePhase.CLOSED;
    }
  }
}
