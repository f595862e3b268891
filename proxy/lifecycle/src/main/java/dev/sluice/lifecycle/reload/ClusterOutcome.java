package dev.sluice.lifecycle.reload;

/** The outcome of a reload for one virtual cluster. */
public sealed interface ClusterOutcome {

  /** The cluster switched to the new generation. */
  record Switched(SwitchDecision decision) implements ClusterOutcome {}

  /** The cluster started serving. */
  record Started() implements ClusterOutcome {}

  /** The cluster was removed. */
  record Removed() implements ClusterOutcome {}

  /** The new generation could not be prepared, and the previous one kept serving. */
  record KeptOldConfig(String cause) implements ClusterOutcome {}

  /**
   * The new generation could not be installed after the drain, and the previous one was restored.
   */
  record RolledBack(SwitchDecision decision, String cause) implements ClusterOutcome {}

  /** The new cluster failed to initialize and was removed again. */
  record AddFailed(String cause) implements ClusterOutcome {}

  /** The cluster failed, and the failure policy now applies. */
  record Failed(String cause) implements ClusterOutcome {}

  /** The change is not possible in the current state. */
  record Rejected(String reason) implements ClusterOutcome {}

  /** The cluster is unchanged because another cluster in an atomic reload failed. */
  record Cancelled(String failedCluster) implements ClusterOutcome {}

  /** The proxy shut down during the reload. */
  record Aborted() implements ClusterOutcome {}

  /** Returns whether the requested change was applied. */
  default boolean succeeded() {
    return switch (this) {
      case Switched _, Started _, Removed _ -> true;
      case KeptOldConfig _,
          RolledBack _,
          AddFailed _,
          Failed _,
          Rejected _,
          Cancelled _,
          Aborted _ ->
          false;
    };
  }

  /** Returns the name used in the API and metrics. */
  default String label() {
    return switch (this) {
      case Switched _ -> "switched";
      case Started _ -> "started";
      case Removed _ -> "removed";
      case KeptOldConfig _ -> "kept_old_config";
      case RolledBack _ -> "rolled_back";
      case AddFailed _ -> "add_failed";
      case Failed _ -> "failed";
      case Rejected _ -> "rejected";
      case Cancelled _ -> "cancelled";
      case Aborted _ -> "aborted";
    };
  }

  /** Returns a human-readable description. */
  default String message() {
    return switch (this) {
      case Switched(var decision) ->
          "Switched " + describeMode(decision) + " because " + decision.message() + ".";
      case Started _ -> "Started.";
      case Removed _ -> "Drained and removed.";
      case KeptOldConfig(var cause) -> cause;
      case RolledBack(var decision, var cause) ->
          "Drained because " + decision.message() + ", then rolled back: " + cause;
      case AddFailed(var cause) -> "Not added: " + cause;
      case Failed(var cause) -> "Failed to start: " + cause;
      case Rejected(var reason) -> reason;
      case Cancelled(var failedCluster) ->
          "Not applied because virtual cluster " + failedCluster + " failed to initialize.";
      case Aborted _ -> "The proxy shut down before the reload completed.";
    };
  }

  private static String describeMode(SwitchDecision decision) {
    return switch (decision.mode()) {
      case IN_PLACE -> "in place";
      case HANDOVER -> "by handover";
      case DRAIN -> "after a drain";
    };
  }
}
