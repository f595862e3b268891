package dev.sluice.integration.availability;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The ways in which a test replaces proxy processes. */
enum ScenarioType {
  /** SIGTERM and a new process, alternating between two instances behind HAProxy. */
  REPLACEMENT(50, true),
  /** The same with SIGKILL. */
  SIGKILL(20, true),
  /** Take-overs of a single instance, after one that fails. */
  TAKE_OVER(20, false),
  /** Control case: replacements without a shutdown delay. */
  NO_DELAY(5, true),
  /** Control case: SIGKILL and restart of a single instance. */
  RESTART(5, false),
  /** New instances on the secured cluster whose first connection is to a broker's port. */
  FIRST_CONNECTION(3, false),
  /** The short version: one replacement, one SIGKILL and one take-over behind HAProxy. */
  MIXED(3, true);

  /** The scenarios of the full run. */
  static final List<ScenarioType> ACCEPTANCE = Stream.of(values()).filter(s -> s != MIXED).toList();

  private final int defaultEvents;
  private final boolean loadBalanced;

  ScenarioType(int defaultEvents, boolean loadBalanced) {
    this.defaultEvents = defaultEvents;
    this.loadBalanced = loadBalanced;
  }

  int events(RunOptions options) {
    return options.events() > 0 ? options.events() : defaultEvents;
  }

  boolean loadBalanced() {
    return loadBalanced;
  }

  /** Returns the name used in {@code -Dha.scenarios} and in file names. */
  String id() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
