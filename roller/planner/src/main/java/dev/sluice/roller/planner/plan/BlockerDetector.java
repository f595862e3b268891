// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.snapshot.ExpiredCertificate;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.verify.ClientChecks;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Finds what blocks a roll in a way that waiting cannot end. */
record BlockerDetector(ClusterAssessment cluster) {

  private static final int MAX_CERTIFICATES = 6;

  /**
   * Returns a reason to halt if a node is blocked by something that only the operator can change: a
   * missing ACL, a forbidden outage or an unsafe change of the voters.
   */
  Optional<HaltReason> findPermanentBlocker(List<BlockedNode> blocked) {
    boolean blockedByAcls =
        !aclsThatHidePartitions().isEmpty()
            && !BlockedNode.filter(SafetyRule.VISIBILITY, blocked).isEmpty();
    if (blockedByAcls && !brokenNodeMayCauseAccessErrors()) {
      return Optional.of(allMissingAcls());
    }
    List<BlockedNode> outages = BlockedNode.filter(SafetyRule.OUTAGE, blocked);
    if (!outages.isEmpty()) {
      return Optional.of(new HaltReason.OutageForbidden(outages));
    }
    for (BlockedNode node : blocked) {
      if (node.reason() instanceof BlockReason.UnsafeVoterChange) {
        return Optional.of(new HaltReason.ConfigRejected(node.message() + "."));
      }
    }
    return Optional.empty();
  }

  /**
   * Describes a canary that blocks a node and has never worked, so that its settings are probably
   * wrong. A canary that has worked is awaited, because the trouble that stops it may end.
   */
  Optional<String> findUnusableCanary(List<BlockedNode> blocked) {
    if (blocked.stream().noneMatch(node -> node.reason() instanceof BlockReason.Unverifiable)) {
      return Optional.empty();
    }
    return ClientChecks.findUnusableCanary(
        cluster.snapshot(), cluster.policy().timeouts().checkTimeout());
  }

  /** Returns the missing ACLs or lasting errors that keep the roller from observing the cluster. */
  Optional<HaltReason> findAccessError() {
    Obstacles obstacles = cluster.snapshot().obstacles();
    if (!obstacles.missingAcls().isEmpty()) {
      return Optional.of(allMissingAcls());
    }
    if (!obstacles.permanentErrors().isEmpty()) {
      return Optional.of(new HaltReason.PermanentErrors(obstacles.permanentErrors()));
    }
    return Optional.empty();
  }

  /**
   * Returns a reason to halt if a node that needs a restart, or has just had one, cannot connect to
   * another node. A node's own expired certificate is no obstacle, because its restart is what
   * loads the new keystore.
   */
  Optional<HaltReason> findExpiredCertificates() {
    List<ExpiredCertificate> expired = cluster.snapshot().obstacles().expiredCertificates();
    for (NodeAssessment node : cluster.nodes()) {
      boolean restarts =
          (node.selected() && node.needsRestart())
              || (node.isChanging()
                  && cluster.history().forNode(node.nodeId()).pendingRestart().isPresent());
      if (restarts && expired.stream().anyMatch(it -> it.locksOut(node.nodeId()))) {
        List<String> named =
            expired.stream().limit(MAX_CERTIFICATES).map(ExpiredCertificate::description).toList();
        int others = expired.size() - named.size();
        String message =
            "%s%s. %s If the nodes accept expired certificates, pass --ignore-listener with the listener's name."
                .formatted(
                    String.join("; ", named),
                    others == 0 ? "" : "; and " + others + " more",
                    ExpiredCertificate.REMEDY);
        return Optional.of(new HaltReason.PermanentErrors(List.of(message)));
      }
    }
    return Optional.empty();
  }

  private HaltReason allMissingAcls() {
    Set<String> acls = new TreeSet<>(cluster.snapshot().obstacles().missingAcls());
    acls.addAll(aclsThatHidePartitions());
    return new HaltReason.MissingAcls(List.copyOf(acls));
  }

  /**
   * Returns whether access errors may come from a node that the roll has broken, rather than from
   * the roller's credentials. The Admin client sends its requests to any broker
   * (KafkaAdminClient.LeastLoadedNodeProvider).
   */
  boolean brokenNodeMayCauseAccessErrors() {
    // A node fails once a check has kept failing for checkTimeout. Allow twice that time, so that
    // the roll reports the broken node instead of an access error.
    Instant cutoff =
        cluster.snapshot().now().minus(cluster.policy().timeouts().checkTimeout().multipliedBy(2));
    for (NodeAssessment node : cluster.nodes()) {
      Optional<Instant> failingSince =
          cluster.history().forNode(node.nodeId()).progress().failingSince();
      boolean recentlyBeganToFail = failingSince.isPresent() && failingSince.get().isAfter(cutoff);
      if (recentlyBeganToFail || cluster.history().awaitsRollback(node.nodeId())) {
        return true;
      }
    }
    return false;
  }

  private List<String> aclsThatHidePartitions() {
    return cluster.snapshot().knownPartitions().visibility().missingAcls();
  }
}
