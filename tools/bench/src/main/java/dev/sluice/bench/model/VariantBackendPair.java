package dev.sluice.bench.model;

/** A variant paired with a backend. Each pair has its own process and port. */
public record VariantBackendPair(ProxyVariant variant, BackendType backend) {

  /** Returns whether the broker needs a listener that advertises the variant's port. */
  public boolean needsListener() {
    return variant.isTcpRelay() && !backend.isStub();
  }

  public String listenerName() {
    return variant.name() + (backend == BackendType.TLS_BROKER ? "_TLS" : "");
  }

  public String securityProtocol() {
    return backend == BackendType.TLS_BROKER ? "SSL" : "PLAINTEXT";
  }
}
