package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.ReportTable;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Asserts that an event had no visible effect on audited clients. */
final class Unnoticed {

  /**
   * Transactional producers routinely log these errors when the previous transaction is still
   * completing: the first batches are rejected, and the following ones are then out of sequence.
   */
  private static final Pattern USUAL =
      Pattern.compile(
          "warnings: Sender: Got error produce response .*"
              + " Error: (CONCURRENT_TRANSACTIONS|OUT_OF_ORDER_SEQUENCE_NUMBER)");

  private static final Set<String> TRANSACTIONAL = Set.of("java-transactional", "java-streams");

  private Unnoticed() {}

  /**
   * Asserts that no record was lost, duplicated or reordered, and that the event phase had no
   * incidents other than routine warnings.
   */
  static void assertUnnoticed(AuditReport report) {
    var verdict = AuditThresholds.DEFAULT.judge(report);
    var table = String.join("\n", ReportTable.lines(report, verdict));
    System.out.println(table);
    assertThat(verdict.breaches()).as(table).isEmpty();
    for (var client : report.clients()) {
      assertThat(noticed(client)).as("%s\n%s", client.client(), table).isEmpty();
      assertThat(warnings(client)).as("%s\n%s", client.client(), table).isEmpty();
    }
  }

  private static Set<String> warnings(ClientReport client) {
    var page = client.windows().get(AuditPhase.EVENT);
    return page == null
        ? Set.of()
        : page.kinds().keySet().stream()
            .filter(kind -> kind.startsWith(AuditMetric.WARNINGS.shown()))
            .filter(kind -> !isUsual(client, kind))
            .collect(Collectors.toSet());
  }

  /** Returns whether the client also logs this warning in normal operation. */
  static boolean isUsual(ClientReport client, String kind) {
    return isUsual(client.client(), kind);
  }

  static boolean isUsual(String client, String kind) {
    return TRANSACTIONAL.contains(client) && USUAL.matcher(kind).matches();
  }

  private static Map<AuditMetric, Long> noticed(ClientReport client) {
    var noticed = new EnumMap<AuditMetric, Long>(AuditMetric.class);
    var event = client.windows().get(AuditPhase.EVENT);
    if (event != null) {
      event
          .counts()
          .forEach(
              (measure, count) -> {
                boolean bad =
                    measure.compareTo(AuditMetric.LOST) >= 0 && measure != AuditMetric.WARNINGS;
                if (bad && count > 0) {
                  noticed.put(measure, count);
                }
              });
    }
    return noticed;
  }
}
