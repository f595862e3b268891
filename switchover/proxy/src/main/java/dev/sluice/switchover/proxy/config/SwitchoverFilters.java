package dev.sluice.switchover.proxy.config;

import dev.sluice.proxy.config.FilterConfig;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Creates the filters of a switchover. Thread-safe. */
public interface SwitchoverFilters {

  /** The type of all these filters. */
  String TYPE = "Switchover";

  /**
   * The map of one attempt. Two {@code Move} objects are compared by identity, because each holds a
   * mutable producer table. Thread-safe.
   */
  interface Move {
    /** Returns a hash of the map and of the IDs of the earlier moves' maps. */
    String mapId();

    /** Returns the ID of the map that the source was served with, or an empty string. */
    String previousMapId();

    String sourceClusterId();

    String targetClusterId();

    /** Returns the prefix of the topics that move. */
    String prefix();

    /**
     * Returns the filters that make the target look like the source, once the move is committed.
     */
    List<FilterConfig> filters();

    /**
     * Gives the filters the payload of the commit, which is the producer table. May take a second.
     *
     * @throws IllegalArgumentException if the payload cannot be parsed
     */
    void commit(String producers);

    /** Returns the content of the map file. Call only after {@link #commit}. */
    String format();
  }

  /**
   * Returns the filters for the source.
   *
   * @param mayBeFenced returns whether the source's MESSAGE_TOO_LARGE may be due to the fence;
   *     called on event loops
   */
  List<FilterConfig> forSource(String prefix, BooleanSupplier mayBeFenced);

  /**
   * Parses the plan, which is the payload of an attempt's {@code started} record. May take a
   * second.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  Move parse(String plan);
}
