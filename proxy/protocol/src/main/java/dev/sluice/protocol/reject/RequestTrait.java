package dev.sluice.protocol.reject;

/** A property of a request, other than its API and version, that affects its rejection policy. */
public enum RequestTrait {
  /** No special property. */
  NONE,
  /** A Produce request with {@code acks=0}, which has no response. */
  ACKS_ZERO,
  /** An InitProducerId request with a transactional ID. */
  TRANSACTIONAL,
  /** A ShareFetch request with acknowledgements. */
  ACKNOWLEDGING
}
