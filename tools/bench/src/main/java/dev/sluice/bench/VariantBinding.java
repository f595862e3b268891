package dev.sluice.bench;

/** A variant paired with a backend. Each pair has its own process and port. */
record VariantBinding(Variant arm, BackendType upstream) {

  /** Returns whether the broker needs a listener that advertises the variant's port. */
  boolean needsListener() {
    return arm.isBlind() && upstream != BackendType.STUB;
  }

  String listener() {
    return arm.name() + (upstream == BackendType.TLS_BROKER ? "_TLS" : "");
  }

  String protocol() {
    return upstream == BackendType.TLS_BROKER ? "SSL" : "PLAINTEXT";
  }
}
