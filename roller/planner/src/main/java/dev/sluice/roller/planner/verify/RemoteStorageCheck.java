// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.RemoteRead;
import java.util.List;

/** Checks that a changed broker can read the remote records that could be read before. */
final class RemoteStorageCheck {

  private RemoteStorageCheck() {}

  static CheckResult check(ChangedNode node) {
    if (node.change().baseline().remotePartitions().isEmpty()) {
      if (node.status().isBroker() && !node.partitions().tieredTopics().isEmpty()) {
        return new CheckResult.NotVerifiable(
            "before the change, Sluice could read no remote segment of a partition whose preferred leader is this broker");
      }
      return CheckResult.passed();
    }
    Observed<List<RemoteRead>> observed = node.status().checks().remoteReads();
    if (observed instanceof Missing<List<RemoteRead>>(String reason)) {
      return new CheckResult.Unconfirmed("its remote storage cannot be checked: " + reason);
    }
    List<RemoteRead> reads = observed.toOptional().orElseThrow();
    if (reads.isEmpty()) {
      return new CheckResult.NotVerifiable(
          "it no longer leads the tiered partitions that Sluice read before the change");
    }
    return judge(reads);
  }

  private static CheckResult judge(List<RemoteRead> reads) {
    boolean succeeded = false;
    for (RemoteRead read : reads) {
      String problem = "the remote records of %s (%s)".formatted(read.partition(), read.error());
      if (read.outcome() == RemoteRead.Outcome.FAILED) {
        return new CheckResult.Failing(
            "it can no longer read " + problem + "; check its remote storage settings");
      }
      if (read.outcome() == RemoteRead.Outcome.NOT_YET) {
        return new CheckResult.Pending("not yet able to read " + problem, 0);
      }
      succeeded |= read.outcome() == RemoteRead.Outcome.SUCCEEDED;
    }
    if (succeeded) {
      return CheckResult.passed();
    }
    // No sampled partition has remote records any more. Retention could explain that for one
    // partition. But a leader that lacks the remote metadata permanently raises the log start
    // offset of all its partitions (RemoteLogManager.findLogStartOffset).
    return new CheckResult.Failing(
        "it finds no remote records of %s any more; undo any change to its remote metadata settings, and waive this check if Kafka has already raised the log start offset"
            .formatted(reads.getFirst().partition()));
  }
}
