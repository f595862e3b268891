package dev.sluice.app.proxy.config;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The settings that require a process restart. A reload that changes one is rejected. */
public final class NonReloadableSections {

  private static final Map<String, Function<ProxyServerConfig, Object>> SECTIONS = sections();

  private NonReloadableSections() {}

  /** Returns the paths of the non-reloadable settings that differ. */
  public static List<String> changedPaths(ProxyServerConfig current, ProxyServerConfig requested) {
    return SECTIONS.entrySet().stream()
        .filter(
            section ->
                !section.getValue().apply(current).equals(section.getValue().apply(requested)))
        .map(Map.Entry::getKey)
        .toList();
  }

  private static Map<String, Function<ProxyServerConfig, Object>> sections() {
    var sections = new LinkedHashMap<String, Function<ProxyServerConfig, Object>>();
    sections.put("management.bindAddress", c -> c.management().bindAddress());
    sections.put("management.port", c -> c.management().port());
    sections.put("management.tls", c -> c.management().tls().isPresent());
    sections.put("management.tokenFile", c -> c.management().tokenFile());
    sections.put("management.readiness", c -> c.management().readiness());
    sections.put(
        "management.readinessRequiresUpstream", c -> c.management().readinessRequiresUpstream());
    sections.put("management.endpoints.prometheus", c -> c.management().prometheus());
    sections.put("shutdown.delay", c -> c.proxy().shutdown().delay());
    sections.put("shutdown.closePortsFirst", c -> c.proxy().shutdown().closePortsFirst());
    sections.put("network.proxy.workerThreadCount", c -> c.proxy().network().workerThreads());
    sections.put("network.proxy.shutdownTimeout", c -> c.proxy().network().shutdownTimeout());
    sections.put("network.proxy.idleTimeout", c -> c.proxy().network().idleTimeout());
    sections.put(
        "network.proxy.authenticationTimeout", c -> c.proxy().network().authenticationTimeout());
    sections.put(
        "network.proxy.partialFrameTimeout", c -> c.proxy().network().partialFrameTimeout());
    sections.put("network.proxy.connectTimeout", c -> c.proxy().network().connectTimeout());
    sections.put(
        "network.proxy.tlsHandshakeTimeout", c -> c.proxy().network().tlsHandshakeTimeout());
    sections.put(
        "network.proxy.logRateLimitInterval", c -> c.proxy().network().logRateLimitInterval());
    sections.put("proxy.onVirtualClusterFailure.serve", c -> c.proxy().onFailure().serve());
    sections.put("proxy.onVirtualClusterFailure.retry", c -> c.proxy().onFailure().retry());
    sections.put("proxy.onVirtualClusterFailure.escalate", ProxyServerConfig::escalation);
    return Collections.unmodifiableMap(sections);
  }
}
