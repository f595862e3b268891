// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ExceptionType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.errors.TimeoutException;

/** Explains the exceptions that the clients of one audit saw after their warm-up. */
final class DemoExceptions {

  private static final Comparator<ExceptionType> BY_LABEL =
      Comparator.comparing(ExceptionType::label);

  /** Why an offset commit can fail, by the cause of its exception. */
  private static final Map<Class<? extends Throwable>, String> COMMIT_FAILURES =
      Map.of(
          DisconnectException.class, "the connection to the group coordinator closed",
          NotCoordinatorException.class, "the group coordinator moved to another broker",
          CoordinatorNotAvailableException.class, "the group had no reachable coordinator",
          CoordinatorLoadInProgressException.class, "the new group coordinator was still loading",
          TimeoutException.class, "the group coordinator did not respond in time");

  private final SortedMap<ExceptionType, Long> failedCommits = new TreeMap<>(BY_LABEL);
  private final SortedMap<ExceptionType, Long> others = new TreeMap<>(BY_LABEL);
  private long total;

  DemoExceptions(AuditReport report) {
    for (ClientReport client : report.clients()) {
      for (var phase : client.phases().entrySet()) {
        if (phase.getKey() != AuditPhase.WARM_UP) {
          total += client.count(AuditMetric.EXCEPTIONS, phase.getKey());
          phase.getValue().exceptionsByType().forEach(this::add);
        }
      }
    }
  }

  private void add(ExceptionType exception, long count) {
    if (exception.type().equals(RetriableCommitFailedException.class)) {
      failedCommits.merge(exception, count, Long::sum);
    } else {
      others.merge(exception, count, Long::sum);
    }
  }

  /** Returns the count and the meaning of each type of exception. */
  List<String> describe() {
    var lines = new ArrayList<String>();
    if (!failedCommits.isEmpty()) {
      lines.add(
          "%d x RetriableCommitFailedException: an offset commit failed, and the next one makes up for it"
              .formatted(failedCommitCount()));
    }
    for (var entry : failedCommits.entrySet()) {
      lines.add("  %d x %s".formatted(entry.getValue(), describeCause(entry.getKey())));
    }
    for (var entry : others.entrySet()) {
      lines.add(
          "%d x %s: the demo does not expect this exception"
              .formatted(entry.getValue(), entry.getKey().label()));
    }
    return lines;
  }

  /** Returns the number of exceptions that are not known to be harmless. */
  long unexplainedCount() {
    return total - failedCommitCount();
  }

  private long failedCommitCount() {
    return failedCommits.values().stream().mapToLong(Long::longValue).sum();
  }

  private static String describeCause(ExceptionType failedCommit) {
    if (failedCommit.cause().isEmpty()) {
      return "the consumer reported no cause";
    }
    var cause = failedCommit.cause().get();
    var meaning = COMMIT_FAILURES.getOrDefault(cause, "Kafka reported a temporary error");
    return meaning + " (" + cause.getSimpleName() + ")";
  }
}
