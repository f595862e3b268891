// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.List;
import java.util.Optional;

/**
 * A way out of a halt. Each command words it for the place where it is shown: {@code roll run} as
 * options, and {@code roll serve} as {@code kubectl} commands.
 */
public sealed interface Remedy {

  /** The roll can go on as soon as the cause that the halt names is gone. */
  record EndCause() implements Remedy {}

  /**
   * Changing the desired state makes the roll repair the node.
   *
   * @param update the roll's own dynamic configs on the node, which the operator may not know of
   */
  record Correct(Optional<UpdateInForce> update) implements Remedy {
    public Correct() {
      this(Optional.empty());
    }
  }

  /** After fixing a cause that the roll cannot see, the operator must ask for another try. */
  record Retry() implements Remedy {}

  /** The node needs a repair, but the roll may not act on it. */
  record SelectNode(int nodeId) implements Remedy {}

  /** The node must start again with the storage that it had before. */
  record RestoreStorage(int nodeId) implements Remedy {}

  /** The nodes need a restart that no detected change asks for. */
  record RequestRestart(List<Integer> nodeIds) implements Remedy {}

  /** A rollback that cannot finish can be given up for a roll toward the desired state. */
  record NewRoll() implements Remedy {}

  /** After a rollback, the operator can give the change up, and remove the mark with this ID. */
  record GiveUpChange(String markId) implements Remedy {}

  /** Brokers that the operator starts by hand must start in a certain order. */
  record StartInOrder(List<String> risks) implements Remedy {}

  /** The change may keep followers from fetching from these leaders, which the roll cannot tell. */
  record RepairLeaders(List<Integer> nodeIds) implements Remedy {}

  /**
   * An exemption from the rule {@link SafetyRule#MIN_ISR} lets the roll repair the node.
   *
   * @param outage what the restart would then cause, as a phrase that can follow "would"
   */
  record Exempt(int nodeId, String outage) implements Remedy {}

  /** The operator can accept the failures or incidents that have these IDs. */
  record Waive(List<String> ids) implements Remedy {}
}
