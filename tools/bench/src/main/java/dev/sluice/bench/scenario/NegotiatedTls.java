package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.model.ProxyVariant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Collects the TLS protocol and cipher suite that the clients negotiated with each variant. */
final class NegotiatedTls {

  private final Map<String, Set<ProxyVariant>> variants = new TreeMap<>();

  void add(ProxyVariant variant, LoadResult result) {
    if (!result.negotiatedTls().isEmpty()) {
      variants
          .computeIfAbsent(result.negotiatedTls(), _ -> EnumSet.noneOf(ProxyVariant.class))
          .add(variant);
    }
  }

  List<String> notes() {
    return variants.entrySet().stream()
        .map(entry -> "clients negotiated %s with %s".formatted(entry.getKey(), entry.getValue()))
        .toList();
  }
}
