// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.CoordinatorReport.Fault;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import java.util.ArrayList;
import java.util.List;

/** Checks that a broker's change has left the coordinators with all their state. */
final class CoordinatorCheck {

  private static final int MAX_FAULTS_IN_MESSAGE = 5;

  private CoordinatorCheck() {}

  static CheckResult check(NodeStatus node) {
    Observed<Boolean> loaded = node.checks().coordinatorsLoaded();
    if (loaded instanceof Missing<Boolean>(String reason)) {
      return new CheckResult.Unconfirmed("its coordinators cannot be checked: " + reason);
    }
    if (!loaded.toOptional().orElseThrow()) {
      return new CheckResult.Unconfirmed("its coordinators are loading");
    }
    CoordinatorReport report = node.checks().coordinators();
    List<Fault> ownFaults = faultsOf(node.id(), report);
    if (!ownFaults.isEmpty()) {
      // Not a defect yet: a broker learns that it leads a partition before it begins to load the
      // partition (BrokerMetadataPublisher.onMetadataUpdate), and meanwhile answers as after a
      // failed load.
      return new CheckResult.Failing(describe("it", node.id(), ownFaults));
    }
    if (report.unrepairedIds().contains(node.id())) {
      return new CheckResult.Failing(
          "its coordinators lost state in an earlier run, and it has not been repaired since. "
              + repairAdvice(node.id()));
    }
    if (!report.faults().isEmpty()) {
      int otherId = report.faults().getFirst().leaderId();
      String condition = describe("node " + otherId, otherId, faultsOf(otherId, report));
      return CheckResult.Pending.onOtherNodes("healthy, but " + condition, 0, List.of(otherId));
    }
    if (report.gap().isPresent()) {
      return new CheckResult.NotVerifiable(report.gap().get());
    }
    return CheckResult.passed();
  }

  private static List<Fault> faultsOf(int leaderId, CoordinatorReport report) {
    return report.faults().stream().filter(fault -> fault.leaderId() == leaderId).toList();
  }

  private static String describe(String subject, int leaderId, List<Fault> faults) {
    List<String> problems = new ArrayList<>();
    for (Fault fault : faults) {
      String problem =
          switch (fault.type()) {
            case FAILED_LOAD -> "failed to load ";
            case LOST_GROUPS -> "lost the offsets in ";
            case LOST_TRANSACTIONS -> "lost the transactions in ";
          };
      problems.add(problem + fault.partition());
    }
    String list =
        PlannerMessageFormat.firstOf(problems, ", ", MAX_FAULTS_IN_MESSAGE, problems.size());
    return "%s has %s. %s".formatted(subject, list, repairAdvice(leaderId));
  }

  private static String repairAdvice(int nodeId) {
    return "If its log shows a partition with a damaged record, and another replica is in sync, stop node %d, move that partition's directory out of log.dirs, start the node, and let it rejoin the ISR"
        .formatted(nodeId);
  }
}
