package dev.sluice.lifecycle.reload;

/** The outcome of a reload for one virtual cluster. */
public sealed interface ClusterOutcome {

  /** The cluster switched to the new generation. */
  record Switched(SwitchDecision choice) implements ClusterOutcome {}

  /** The cluster started serving. */
  record Begun() implements ClusterOutcome {}

  /** The cluster was removed. */
  record Gone() implements ClusterOutcome {}

  /** The new generation could not be prepared, and the previous one kept serving. */
  record Kept(String cause) implements ClusterOutcome {}

  /**
   * The new generation could not be installed after the drain, and the previous one was restored.
   */
  record RolledBack(SwitchDecision choice, String cause) implements ClusterOutcome {}

  /** The new cluster failed to initialize and was removed again. */
  record NotAdded(String cause) implements ClusterOutcome {}

  /** The cluster failed, and the failure policy now applies. */
  record Failed(String cause) implements ClusterOutcome {}

  /** The change is not possible in the current state. */
  record Refused(String why) implements ClusterOutcome {}

  /** The cluster is unchanged because another cluster in an atomic reload failed. */
  record Cancelled(String vetoedBy) implements ClusterOutcome {}

  /** The proxy shut down during the reload. */
  record CutShort() implements ClusterOutcome {}

  /** Returns whether the requested change was applied. */
  default boolean isAsAsked() {
    return switch (this) {
      case Switched _, Begun _, Gone _ -> true;
      case Kept _, RolledBack _, NotAdded _, Failed _, Refused _, Cancelled _, CutShort _ -> false;
    };
  }

  /** Returns the name used in the API and metrics. */
  default String label() {
    return switch (this) {
      case Switched _ -> "switched";
      case Begun _ -> "begun";
      case Gone _ -> "removed";
      case Kept _ -> "kept";
      case RolledBack _ -> "rolled-back";
      case NotAdded _ -> "not-added";
      case Failed _ -> "failed";
      case Refused _ -> "refused";
      case Cancelled _ -> "cancelled";
      case CutShort _ -> "cut-short";
    };
  }

  /** Returns a human-readable description. */
  default String sentence() {
    return switch (this) {
      case Switched(var choice) ->
          "Switched " + wayOf(choice) + ", since " + choice.sentence() + ".";
      case Begun _ -> "It was set up and serves.";
      case Gone _ -> "It was drained and removed.";
      case Kept(var cause) -> cause;
      case RolledBack(var choice, var cause) ->
          "Drained, since " + choice.sentence() + ", and brought back as before. " + cause;
      case NotAdded(var cause) -> "It was not added. " + cause;
      case Failed(var cause) -> "It has failed. " + cause;
      case Refused(var why) -> why;
      case Cancelled(var other) -> "Left as it was: " + other + " could not be prepared.";
      case CutShort _ -> "The proxy shut down before it was done.";
    };
  }

  private static String wayOf(SwitchDecision choice) {
    return switch (choice.way()) {
      case IN_PLACE -> "in place";
      case HANDOVER -> "by handover";
      case DRAIN -> "by drain";
    };
  }
}
