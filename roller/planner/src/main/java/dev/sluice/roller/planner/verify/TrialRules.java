// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionTable;

/**
 * Decides on which brokers a bad change could fail, so that their success says something about the
 * other brokers. Followers and producers connect only to leaders, so a broker that leads nothing
 * passes its checks with a change that locks them all out.
 *
 * <p>Only the partitions that prefer a broker count, because its checks wait until it leads those.
 * A broker that stands in for another one may have become a leader after its checks.
 */
public final class TrialRules {

  private final ClusterSnapshot snapshot;
  private final PartitionTable partitions;

  /** False if no selected broker has followers, so that one broker is as good a trial as any. */
  private final boolean needsLeader;

  public TrialRules(ClusterSnapshot snapshot, RollPolicy policy) {
    this.snapshot = snapshot;
    this.partitions = snapshot.knownPartitions();
    boolean selectedBrokerLeads =
        snapshot.nodes().keySet().stream()
            .anyMatch(id -> !policy.skippedNodes().contains(id) && partitions.leadsFollowers(id));
    this.needsLeader = selectedBrokerLeads || snapshot.partitions() instanceof Missing<?>;
  }

  /** Returns whether a node that has passed its checks has put the change to the test. */
  public boolean isTrial(int nodeId) {
    return !mustLead(nodeId) || partitions.leadsFollowersAsPreferred(nodeId);
  }

  /** Returns whether a node will have put the change to the test once it has passed its checks. */
  public boolean wouldBeTrial(int nodeId) {
    return !mustLead(nodeId) || partitions.isPreferredByFollowers(nodeId);
  }

  private boolean mustLead(int nodeId) {
    return needsLeader && snapshot.node(nodeId).isBroker();
  }
}
