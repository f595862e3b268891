package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.DuplicateNameDetector;
import dev.sluice.app.config.SpellingSuggester;
import dev.sluice.app.config.TlsConfigParser;
import dev.sluice.protocol.Endpoint;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Parses target clusters, whether named in {@code clusterDefinitions} or given inline. */
final class TargetClusterConfigParser {

  private static final Pattern TLS_LISTENER = Pattern.compile("(?i)(^|,)\\s*(SASL_)?SSL://");

  private final Map<String, TargetClusterConfig> definitions = new LinkedHashMap<>();
  private final Map<String, ConfigTreeNode> definitionNodes = new LinkedHashMap<>();
  private final Set<String> usedNames = new HashSet<>();

  private final TlsConfigParser tlsParser;

  TargetClusterConfigParser(ConfigTreeNode root, TlsConfigParser tlsParser) {
    this.tlsParser = tlsParser;
    var names = new DuplicateNameDetector("cluster definition", false);
    for (var section : root.children("clusterDefinitions")) {
      section
          .getString("name")
          .ifPresent(
              name -> {
                names.add(section, name);
                definitionNodes.put(name, section);
                definitions.put(name, parseTarget(section));
              });
    }
  }

  /** Returns the definition that {@code target} refers to. */
  TargetClusterConfig resolve(ConfigTreeNode target) {
    return target
        .getString("cluster")
        .map(name -> resolve(target, name))
        .orElse(TargetClusterConfig.NONE);
  }

  private TargetClusterConfig resolve(ConfigTreeNode target, String name) {
    usedNames.add(name);
    if (!definitions.containsKey(name)) {
      var knownNames = definitions.keySet();
      var hint =
          SpellingSuggester.suggest(name, knownNames)
              .map(suggestion -> "; did you mean '" + suggestion + "'?")
              .orElse(
                  knownNames.isEmpty()
                      ? "; none are defined"
                      : "; available: " + String.join(", ", knownNames));
      target.error(
          "cluster",
          "cluster "
              + target.displayValue("cluster")
              + " is not defined in clusterDefinitions"
              + hint);
    }
    return definitions.getOrDefault(name, TargetClusterConfig.NONE);
  }

  /** Parses {@code targetCluster}. */
  TargetClusterConfig parseInline(ConfigTreeNode virtualCluster) {
    return parseTarget(virtualCluster.child("targetCluster"));
  }

  private TargetClusterConfig parseTarget(ConfigTreeNode section) {
    return new TargetClusterConfig(
        parseBootstrapServers(section),
        tlsParser.parse(section),
        tlsParser.parseFile(section.child("discovery"), "propertiesFile"),
        section.getString("clusterId"));
  }

  /** Warns about unused definitions. Call after all virtual clusters are parsed. */
  void warnAboutUnused() {
    definitionNodes.forEach(
        (name, section) -> {
          if (!usedNames.contains(name)) {
            section.warning(
                "name", "cluster definition '" + name + "' is not used by any virtual cluster");
          }
        });
  }

  private static List<Endpoint> parseBootstrapServers(ConfigTreeNode section) {
    var servers = section.getBootstrapServers("bootstrapServers");
    if (!section.has("tls")
        && section.getString("bootstrapServers").filter(TLS_LISTENER.asPredicate()).isPresent()) {
      section.error(
          "bootstrapServers",
          "names a TLS listener; set tls, or use --upstream-tls on the command line");
    }
    return servers;
  }
}
