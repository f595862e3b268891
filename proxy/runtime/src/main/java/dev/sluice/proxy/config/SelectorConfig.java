package dev.sluice.proxy.config;

import dev.sluice.proxy.tls.FileReference;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The settings of a virtual cluster's {@code UpstreamSelector}. The runtime compares them with
 * {@code equals}, and knows about them only what these methods return. Immutable.
 */
public interface SelectorConfig {

  /** Returns the configuration key that describes the upstream cluster, for error messages. */
  String upstreamKey();

  /**
   * Identifies the translation that makes the upstream cluster look like a cluster that the clients
   * used earlier. Returns an empty string if offsets and topic IDs are not translated.
   */
  String translationId();

  /** Returns a configuration for each other upstream cluster that the selector may choose. */
  List<VirtualClusterConfig> alternatives(VirtualClusterConfig config);

  /** Returns whether the selector has added a filter, and not the operator. */
  boolean hasAdded(FilterConfig filter);

  /** Returns what clients would lose by connecting to the brokers, as a sentence fragment. */
  String bypassObstacle();

  /**
   * Returns a copy in which the renewable files are replaced.
   *
   * @param byPart gives the replacement for each of {@link VirtualClusterConfig#renewableParts}
   */
  SelectorConfig withFiles(Function<String, UnaryOperator<FileReference>> byPart);
}
