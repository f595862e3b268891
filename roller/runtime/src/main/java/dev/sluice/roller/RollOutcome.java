package dev.sluice.roller;

import dev.sluice.planner.RollDecision;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The outcome of a roll. */
public sealed interface RollOutcome {

  /** Returns a one-sentence description. */
  String sentence();

  /** Returns the stable identifier used in the journal and in metrics. */
  String label();

  /** No actions remain. */
  record Finished(RollDecision.Done done) implements RollOutcome {
    @Override
    public String sentence() {
      return done.sentence();
    }

    @Override
    public String label() {
      return "finished";
    }
  }

  /**
   * The roll could not continue safely.
   *
   * @param lastWords the log tails of the nodes that caused the halt, by node ID
   */
  record Halted(RollDecision.Halt halt, SortedMap<Integer, List<String>> lastWords)
      implements RollOutcome {
    public Halted {
      lastWords = Collections.unmodifiableSortedMap(new TreeMap<>(lastWords));
    }

    @Override
    public String sentence() {
      return halt.sentence();
    }

    @Override
    public String label() {
      return "halted";
    }
  }

  /** The roll stopped on request or at its deadline, and can be resumed. */
  record Stopped(String why) implements RollOutcome {
    @Override
    public String sentence() {
      return "stopped: " + why;
    }

    @Override
    public String label() {
      return "stopped";
    }
  }
}
