package dev.sluice.app.proxy.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.RedactedSource;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Extracts a virtual cluster and the definitions that it uses from a configuration, without
 * secrets.
 *
 * <p>A value is shown only if its key and all enclosing keys are listed here, so a key that is
 * added to the schema stays hidden until it is reviewed. Environment variables are not expanded.
 */
final class ConfigRedactor {
  private static final String HIDDEN = "[hidden]";

  private static final Set<String> VISIBLE_KEYS =
      Set.of(
          """
          name drainTimeout drain throttleTime reconnectWait filters gateways
          target cluster targetCluster bootstrapServers clusterId discovery propertiesFile
          limits maxFrameSize maxMemory maxConnections maxConnectionsPerAddress maxInFlightRequests
          portIdentifiesNode sniHostIdentifiesNode bootstrapAddress bindAddress
          nodeStartPort nodePortCount nodeIdRanges start end
          advertisedBootstrapAddress advertisedNodeStartPort advertisedBrokerAddressPattern
          proxyProtocol mode trustedSenders
          tls key certificateFile privateKeyFile keyPassword passwordFile
          trust storeFile storeType storePassword crlFile insecure trustOptions clientAuth
          protocols cipherSuites allow allowed deny denied
          type timeout config
          prefix apis maxRecordSize maxDecompressedSize keyRequired requiredHeaders
          """
              .split("\\s+"));

  private static final String BUILT_IN_FILTERS_PACKAGE = "dev.sluice.filters.";

  /** Matches names, addresses and paths, but not PEM, JAAS or a URL with credentials. */
  private static final Pattern PLAIN_TEXT =
      Pattern.compile("(?!.*://)[\\p{L}\\p{N}_ .,:/\\\\$%(){}\\[\\]-]*");

  /** Matches a file name with an extension, which a password could also have. */
  private static final Pattern FILE_NAME = Pattern.compile(".*\\.[a-z0-9]{2,10}\\}?");

  private static final Pattern ENDS_WITH_VARIABLE = Pattern.compile(".*\\$\\{env:\\w+\\}");

  private final ConfigTreeNode root;
  private final Path directory;
  private final Map<String, ConfigTreeNode> clusterDefinitions;
  private final Map<String, ConfigTreeNode> filterDefinitions;

  /**
   * Creates a redactor for one document.
   *
   * @param directory the base for relative paths
   */
  ConfigRedactor(ConfigTreeNode root, Path directory) {
    this.root = root;
    this.directory = directory;
    this.clusterDefinitions = byName(root.children("clusterDefinitions"));
    this.filterDefinitions = byName(root.children("filterDefinitions"));
  }

  private static Map<String, ConfigTreeNode> byName(List<ConfigTreeNode> definitions) {
    var byName = new HashMap<String, ConfigTreeNode>();
    definitions.forEach(node -> node.getString("name").ifPresent(name -> byName.put(name, node)));
    return byName;
  }

  /**
   * Returns the source of a virtual cluster. Blocks on file I/O.
   *
   * @param filters the filters that the virtual cluster uses
   */
  RedactedSource redact(ConfigTreeNode virtualCluster, List<FilterConfig> filters) {
    var sections = new LinkedHashMap<String, Object>();
    sections.put("virtualClusters", List.of(redact(virtualCluster)));
    virtualCluster
        .child("target")
        .getString("cluster")
        .map(clusterDefinitions::get)
        .ifPresent(definition -> sections.put("clusterDefinitions", List.of(redact(definition))));
    if (!filters.isEmpty()) {
      if (!virtualCluster.has("filters")) {
        sections.put("defaultFilters", redact(root.child("defaultFilters")));
      }
      sections.put(
          "filterDefinitions",
          filters.stream().map(this::redactFilter).flatMap(Optional::stream).toList());
    }
    if (root.has("proxyProtocol")) {
      sections.put("proxyProtocol", redact(root.child("proxyProtocol")));
    }
    return new RedactedSource(sections);
  }

  /** Any setting of a third-party filter may be a secret, whatever its name. */
  private Optional<Object> redactFilter(FilterConfig filter) {
    boolean builtIn = filter.factory().getClass().getName().startsWith(BUILT_IN_FILTERS_PACKAGE);
    return Optional.ofNullable(filterDefinitions.get(filter.name()))
        .map(
            definition -> {
              var redacted = redactMapping(definition.unexpanded());
              if (!builtIn && definition.has("config")) {
                var settings = new LinkedHashMap<String, Object>();
                definition.child("config").keys().forEach(key -> settings.put(key, HIDDEN));
                redacted.put("config", settings);
              }
              return redacted;
            });
  }

  private Object redact(ConfigTreeNode node) {
    return redact("", node.unexpanded());
  }

  private Object redact(String key, JsonNode value) {
    return switch (value.getNodeType()) {
      case OBJECT -> redactMapping(value);
      case ARRAY -> value.valueStream().map(item -> redact(key, item)).toList();
      case BOOLEAN -> value.booleanValue();
      case NUMBER -> value.numberValue();
      case STRING -> isVisible(key, value.asText()) ? value.asText() : HIDDEN;
      default -> HIDDEN;
    };
  }

  private Map<String, Object> redactMapping(JsonNode mapping) {
    var redacted = new LinkedHashMap<String, Object>();
    mapping.forEachEntry(
        (key, value) ->
            redacted.put(key, VISIBLE_KEYS.contains(key) ? redact(key, value) : HIDDEN));
    return redacted;
  }

  /** Guards against a secret in the wrong place, such as a key instead of the path of its file. */
  private boolean isVisible(String key, String text) {
    return PLAIN_TEXT.matcher(text).matches()
        && (!key.endsWith("File")
            || (!key.equals("passwordFile") && FILE_NAME.matcher(text).matches())
            || ENDS_WITH_VARIABLE.matcher(text).matches()
            || exists(text));
  }

  private boolean exists(String path) {
    try {
      return Files.exists(directory.resolve(path));
    } catch (InvalidPathException _) {
      return false;
    }
  }
}
