package dev.sluice.lifecycle.quiesce;

import java.util.List;
import java.util.Optional;

/** The immutable quiesce state of a connection. */
public sealed interface QuiesceState {

  /** Returns the current phase. */
  QuiescePhase phase();

  /** Quiescing has not been requested. */
  record Open() implements QuiesceState {
    @Override
    public QuiescePhase phase() {
      return QuiescePhase.OPEN;
    }
  }

  /**
   * Quiescing is in progress. All times are in nanoseconds.
   *
   * @param phaseSince when the phase was entered
   * @param inFlight the pending requests, in request order
   * @param late requests answered locally whose broker response is still outstanding
   * @param oneWays the number of {@code acks=0} requests read but not yet written upstream
   * @param whole see {@link QuiesceEvent.BytesRead}
   * @param greeted whether a request beyond the handshake has completed
   * @param parked the request waiting for {@link QuiesceAction.ResumeReading}
   * @param readAt the time of the last client read
   * @param movedAt the time of the last client read or write
   * @param ringAt the time for which the timer was last scheduled
   * @param outcome the outcome, once known
   * @param report the statistics so far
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
   * The connection switched in place. It behaves like an open one and can be quiesced again.
   *
   * @param late requests whose broker responses must be dropped on arrival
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

  /** The connection is closed. */
  record Closed(QuiesceReport report) implements QuiesceState {
    @Override
    public QuiescePhase phase() {
      return QuiescePhase.CLOSED;
    }
  }
}
