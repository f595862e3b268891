package dev.sluice.bench;

/** An arm before one upstream: a process with a port of its own. */
record VariantBinding(Variant arm, BackendType upstream) {

  /** Whether the broker needs a listener that advertises this place's port. */
  boolean needsListener() {
    return arm.isBlind() && upstream != BackendType.STUB;
  }

  /** The name of that listener. */
  String listener() {
    return arm.name() + (upstream == BackendType.TLS_BROKER ? "_TLS" : "");
  }

  String protocol() {
    return upstream == BackendType.TLS_BROKER ? "SSL" : "PLAINTEXT";
  }
}
