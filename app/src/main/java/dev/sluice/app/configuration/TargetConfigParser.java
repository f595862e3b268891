package dev.sluice.app.configuration;

import dev.sluice.protocol.Endpoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Parses target clusters, whether named in {@code clusterDefinitions} or given inline. */
final class TargetConfigParser {

  private final Map<String, TargetConfig> defined = new LinkedHashMap<>();
  private final Map<String, ConfigNode> entries = new LinkedHashMap<>();
  private final Set<String> used = new HashSet<>();

  private final TlsConfigParser tls;

  TargetConfigParser(ConfigNode root, TlsConfigParser tls) {
    this.tls = tls;
    var names = new UniqueNames("cluster definition", false);
    for (var entry : root.entries("clusterDefinitions")) {
      entry
          .text("name")
          .ifPresent(
              name -> {
                names.add(entry, name);
                entries.put(name, entry);
                defined.put(name, target(entry));
              });
    }
  }

  /** Returns the definition that {@code target} refers to. */
  TargetConfig referred(ConfigNode target) {
    return target.text("cluster").map(name -> referred(target, name)).orElse(TargetConfig.NONE);
  }

  private TargetConfig referred(ConfigNode target, String name) {
    used.add(name);
    if (!defined.containsKey(name)) {
      var known = defined.keySet();
      var advice =
          SpellingSuggester.to(name, known)
              .map(near -> "; did you mean '" + near + "'?")
              .orElse(
                  known.isEmpty() ? "; there are none" : "; there are " + String.join(", ", known));
      target.error(
          "cluster",
          "expected the name of one of clusterDefinitions, found "
              + target.shown("cluster")
              + advice);
    }
    return defined.getOrDefault(name, TargetConfig.NONE);
  }

  /** Parses {@code targetCluster}. */
  TargetConfig inPlace(ConfigNode virtualCluster) {
    return target(virtualCluster.entry("targetCluster"));
  }

  private TargetConfig target(ConfigNode entry) {
    return new TargetConfig(servers(entry), tls.bind(entry));
  }

  /** Warns about unused definitions. Call after all virtual clusters are parsed. */
  void warnOfUnused() {
    entries.forEach(
        (name, entry) -> {
          if (!used.contains(name)) {
            entry.warning(
                "name",
                "expected a virtual cluster with target.cluster '" + name + "', found none");
          }
        });
  }

  private static List<Endpoint> servers(ConfigNode entry) {
    var servers = new ArrayList<Endpoint>();
    var text = entry.text("bootstrapServers");
    if (text.isEmpty()) {
      return servers;
    }
    for (var part : text.get().split(",", -1)) {
      ConfigValues.endpoint(part.strip())
          .ifPresentOrElse(servers::add, () -> bad(entry, part.strip()));
    }
    return servers;
  }

  private static void bad(ConfigNode entry, String part) {
    var shown = entry.shown("bootstrapServers");
    var found = shown.contains("${env:") ? shown : "'" + part + "'";
    entry.error(
        "bootstrapServers",
        "expected HOST:PORT, or several separated by commas, with ports of 1 to 65535, found "
            + found);
  }
}
