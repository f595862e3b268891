package dev.sluice.roller;

import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.Incident;
import dev.sluice.planner.model.RollDecision;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The outcome of a roll. */
public sealed interface RollOutcome {

  /** Returns a one-sentence description. */
  String message();

  /** Returns the stable identifier used in the journal and in metrics. */
  String label();

  /** No actions remain. */
  record Finished(RollDecision.Done done) implements RollOutcome {
    public static final String LABEL = "finished";

    @Override
    public String message() {
      return done.message();
    }

    @Override
    public String label() {
      return LABEL;
    }
  }

  /**
   * The roll could not continue safely.
   *
   * @param logTails the log tails of the nodes that caused the halt, by node ID
   * @param incidents the harm that the run saw
   */
  record Halted(
      RollDecision.Halt halt, SortedMap<Integer, List<String>> logTails, List<Incident> incidents)
      implements RollOutcome {
    public static final String LABEL = "halted";

    /** The label of a halt that ends the roll, because its change was rolled back. */
    public static final String ROLLED_BACK_LABEL = "rolled_back";

    public Halted {
      logTails = Collections.unmodifiableSortedMap(new TreeMap<>(logTails));
    }

    @Override
    public String message() {
      return halt.reason().condition() instanceof HaltReason.Incidents || incidents.isEmpty()
          ? halt.message()
          : halt.message()
              + " Also, "
              + incidents.stream().map(Incident::message).collect(Collectors.joining("; "))
              + ".";
    }

    @Override
    public String label() {
      return halt.reason() instanceof HaltReason.RolledBack ? ROLLED_BACK_LABEL : LABEL;
    }
  }

  /** The roll stopped on request or at its deadline, and can be resumed. */
  record Stopped(String reason) implements RollOutcome {
    @Override
    public String message() {
      return "stopped: " + reason;
    }

    @Override
    public String label() {
      return "stopped";
    }
  }
}
