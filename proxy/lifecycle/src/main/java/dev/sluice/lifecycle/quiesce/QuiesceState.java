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
   * @param earlyResponses requests answered locally whose broker response is still outstanding
   * @param acksZeroCount the number of {@code acks=0} requests read but not yet written upstream
   * @param atFrameBoundary see {@link QuiesceEvent.BytesRead}
   * @param established whether a request beyond the handshake has completed
   * @param outputAcknowledged see {@link QuiesceEvent.OutputAcknowledged}
   * @param deferred the request waiting for {@link QuiesceAction.ResumeReading}
   * @param lastReadAt the time of the last client read
   * @param lastActivityAt the time of the last client read or write
   * @param timerAt the time for which the timer was last scheduled
   * @param outcome the outcome, once known
   * @param report the statistics so far
   */
  record Quiescing(
      QuiescePhase phase,
      long phaseSince,
      long startedAt,
      QuiesceOptions options,
      ClientTraits client,
      List<PendingRequest> inFlight,
      List<PendingRequest> earlyResponses,
      int acksZeroCount,
      boolean atFrameBoundary,
      boolean established,
      boolean clientInputClosed,
      boolean upstreamClosed,
      boolean outputAcknowledged,
      ThrottleState throttle,
      DeferredRequest deferred,
      long lastReadAt,
      long lastActivityAt,
      long timerAt,
      Optional<QuiesceOutcome> outcome,
      QuiesceReport report)
      implements QuiesceState {
    public Quiescing {
      inFlight = List.copyOf(inFlight);
      earlyResponses = List.copyOf(earlyResponses);
    }
  }

  /**
   * The connection switched in place. It behaves like an open one and can be quiesced again.
   *
   * @param earlyResponses requests whose broker responses must be dropped on arrival
   */
  record Switched(List<PendingRequest> earlyResponses, QuiesceReport report)
      implements QuiesceState {
    public Switched {
      earlyResponses = List.copyOf(earlyResponses);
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
