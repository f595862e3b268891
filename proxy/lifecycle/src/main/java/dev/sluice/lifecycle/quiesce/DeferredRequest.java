package dev.sluice.lifecycle.quiesce;

/** A request that is left unread, along with everything after it, until reading resumes. */
public sealed interface DeferredRequest {

  /** No request is deferred. */
  record None() implements DeferredRequest {}

  /** A request that expects a response. */
  record Regular(RequestSummary request) implements DeferredRequest {}

  /** A produce request with {@code acks=0}. */
  record AcksZero() implements DeferredRequest {}
}
