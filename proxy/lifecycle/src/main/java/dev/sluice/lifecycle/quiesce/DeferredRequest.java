package dev.sluice.lifecycle.quiesce;

/** What was told, and is left unread until reading is resumed; nothing is read behind it. */
public sealed interface DeferredRequest {

  /** Nothing. */
  record Nothing() implements DeferredRequest {}

  /** A request that gets an answer. */
  record Asking(RequestSummary request) implements DeferredRequest {}

  /** A request that gets none. */
  record OneWay() implements DeferredRequest {}
}
