package dev.sluice.switchover.proxy.config;

import dev.sluice.proxy.config.FilterConfig;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Creates the filters of a switchover. Thread-safe. */
public interface SwitchoverFilters {

  /** The type of all these filters. */
  String TYPE = "Switchover";

  /**
   * The map of one attempt. Instances are compared by identity, because they have state.
   * Thread-safe.
   */
  interface Move {
    /** Returns a hash of the map and of those before it. */
    String mapId();

    /** Returns the ID of the map that the source was served with, or an empty string. */
    String previousMapId();

    String sourceClusterId();

    String targetClusterId();

    /** Returns the prefix of the topics that move. */
    String prefix();

    /** Returns the filters that make the target look like the source, once it is committed. */
    List<FilterConfig> filters();

    /**
     * Gives the filters the payload of the commit. May take a second.
     *
     * @throws IllegalArgumentException if it cannot be parsed
     */
    void commit(String producers);

    /** Returns the content of the map's file. It must have been committed. */
    String format();
  }

  /**
   * Returns the filters for the source.
   *
   * @param mayBeFenced called on event loops
   */
  List<FilterConfig> forSource(String prefix, BooleanSupplier mayBeFenced);

  /**
   * Parses the payload that has started an attempt. May take a second.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  Move parse(String plan);
}
