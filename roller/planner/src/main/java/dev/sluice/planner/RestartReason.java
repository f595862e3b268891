package dev.sluice.planner;

import dev.sluice.planner.snapshot.PlatformStatus.Kind;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/** The reason why a node must be restarted. */
public sealed interface RestartReason {

  /** Describes the reason in one clause. */
  String sentence();

  /**
   * Returns the key under which the journal counts attempts. It is persisted and must not change.
   */
  default String kind() {
    return switch (this) {
      case RevisionDiffers _ -> "RevisionDiffers";
      case KeysDiffer _ -> "KeysDiffer";
      case ChangeHadNoEffect _ -> "ChangeHadNoEffect";
      case Asked _ -> "Asked";
      case DoesNotServe _ -> "DoesNotServe";
    };
  }

  /**
   * Returns whether this reason has the same cause as a previous one, meaning that the restart did
   * not help.
   */
  default boolean repeats(RestartReason earlier) {
    return switch (this) {
      case KeysDiffer(List<String> keys) ->
          earlier instanceof KeysDiffer(List<String> others) && !Collections.disjoint(keys, others);
      case ChangeHadNoEffect(List<String> keys) ->
          earlier instanceof ChangeHadNoEffect(List<String> others)
              && !Collections.disjoint(keys, others);
      // The node served in between, so this is not a loop. The restart limit still applies.
      case DoesNotServe _ -> false;
      case RevisionDiffers _, Asked _ -> equals(earlier);
    };
  }

  /** The running revision differs from the desired one. */
  record RevisionDiffers(String running, String desired) implements RestartReason {
    @Override
    public String sentence() {
      return "runs revision '%s', desired is '%s'".formatted(running, desired);
    }
  }

  /** Configs changed that take effect only at startup. */
  record KeysDiffer(List<String> keys) implements RestartReason {
    public KeysDiffer {
      keys = List.copyOf(keys);
    }

    @Override
    public String sentence() {
      return "differs in keys that only a start changes: " + String.join(", ", keys);
    }
  }

  /** A dynamic config update did not take effect within the allowed attempts. */
  record ChangeHadNoEffect(List<String> keys) implements RestartReason {
    public ChangeHadNoEffect {
      keys = List.copyOf(keys);
    }

    @Override
    public String sentence() {
      return "needs configs whose dynamic update failed or had no effect: "
          + String.join(", ", keys);
    }
  }

  /** The operator or the platform requested a restart. */
  record Asked(Kind by, String detail, Instant at) implements RestartReason {
    @Override
    public String kind() {
      return "Asked " + by;
    }

    @Override
    public String sentence() {
      return switch (by) {
        case BY_HAND -> "asked for by hand at " + at + ": " + detail;
        case CERTIFICATE -> "a certificate changed: " + detail;
        case VOLUME -> "a volume is resized: " + detail;
      };
    }
  }

  /** The node is running but not ready, and is known not to be in log recovery. */
  record DoesNotServe(String why) implements RestartReason {
    @Override
    public String sentence() {
      return "does not serve: " + why;
    }
  }
}
