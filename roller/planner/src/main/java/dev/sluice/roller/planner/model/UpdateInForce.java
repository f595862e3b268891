// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.OriginalConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The dynamic configs that a roll has set on a node, and that outlive both a halt and a restart.
 *
 * <p>The advice is never to delete such a config by hand. The node would fall back to a value that
 * nobody has checked, such as a shorter retention. An edit of the desired configuration passes the
 * checks for destructive changes instead.
 */
public sealed interface UpdateInForce {

  /** Returns whole sentences that name the configs, and say how to undo them. */
  String message();

  /**
   * Returns what is left of the roll's updates of a node, if anything may be.
   *
   * @param originals the values from before those updates
   */
  static Optional<UpdateInForce> of(NodeAssessment node, List<OriginalConfig> originals) {
    if (originals.isEmpty()) {
      return Optional.empty();
    }
    if (node.configDiff().isEmpty()) {
      List<String> keys = originals.stream().map(OriginalConfig::key).distinct().toList();
      return Optional.of(new Unreadable(node.nodeId(), keys));
    }
    ConfigDiff diff = node.configDiff().get();
    List<String> values = new ArrayList<>();
    for (OriginalConfig original : originals) {
      for (ConfigOperation.Set stored : diff.stored()) {
        boolean differs = !original.value().equals(Optional.of(stored.value()));
        if (original.isChangedBy(stored) && differs) {
          values.add(describe(stored, original));
        }
      }
    }
    if (values.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(new Stored(node.nodeId(), values));
  }

  /** Neither value is a secret, because a roll changes no secret dynamically. */
  private static String describe(ConfigOperation.Set stored, OriginalConfig original) {
    var text = new StringBuilder(stored.key() + "=" + stored.value());
    if (stored.scope() == ConfigUpdateMode.CLUSTER_WIDE) {
      text.append(" for the whole cluster");
    }
    original.value().ifPresent(value -> text.append(" (was ").append(value).append(")"));
    return text.toString();
  }

  /** The node reports these values. */
  record Stored(int nodeId, List<String> values) implements UpdateInForce {
    @Override
    public String message() {
      return "The dynamic config that Sluice set on node %d is still in force, also after a restart: %s. To take it back, undo your edit of the desired configuration. Sluice then removes or replaces its value, and asks for approval if that can delete data."
          .formatted(nodeId, String.join(", ", values));
    }
  }

  /** The node's configuration cannot be read, so the roll cannot update it either. */
  record Unreadable(int nodeId, List<String> keys) implements UpdateInForce {
    @Override
    public String message() {
      return "The dynamic config that Sluice changed on node %d may still be in force, also after a restart: %s. To take it back, undo your edit of the desired configuration. Sluice can apply that only once it can read the node's configuration again; if the value locks Sluice out, set the earlier value with kafka-configs.sh, through another listener."
          .formatted(nodeId, String.join(", ", keys));
    }
  }
}
