// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.status.CertificateStatus;
import dev.sluice.roller.runtime.status.CertificateStatus.Renewal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Tells the operator which certificates the nodes serve. */
final class CertificateSummary {

  private CertificateSummary() {}

  /** Returns the UTC date on which the first certificate expires, or "-" if there is none. */
  static String earliestExpiry(List<ServedCertificate> certificates) {
    if (certificates.isEmpty()) {
      return "-";
    }
    Instant earliest =
        Collections.min(certificates.stream().map(ServedCertificate::expiresAt).toList());
    return LocalDate.ofInstant(earliest, ZoneOffset.UTC).toString();
  }

  /** Returns the lines for the end of a run: at most two for each listener name. */
  static List<String> format(List<CertificateStatus> statuses) {
    var byListener = new TreeMap<String, List<CertificateStatus>>();
    for (var status : statuses) {
      byListener
          .computeIfAbsent(status.certificate().listener(), _ -> new ArrayList<>())
          .add(status);
    }
    var lines = new ArrayList<String>();
    for (var listener : byListener.entrySet()) {
      String renewals = describeRenewals(listener.getValue());
      if (!renewals.isEmpty()) {
        lines.add("Certificate of listener %s: %s.".formatted(listener.getKey(), renewals));
      }
      var expiring = listener.getValue().stream().filter(CertificateStatus::expiresSoon).toList();
      if (!expiring.isEmpty()) {
        var certificates = expiring.stream().map(CertificateStatus::certificate).toList();
        lines.add(
            "Warning: the certificate of listener %s needs renewal on %s (earliest expiry: %s). Install a new keystore there, and roll again."
                .formatted(listener.getKey(), nodes(expiring), earliestExpiry(certificates)));
      }
    }
    return lines;
  }

  private static String describeRenewals(List<CertificateStatus> statuses) {
    var renewed = statuses.stream().filter(it -> it.renewal() == Renewal.NEW).toList();
    var unchanged = statuses.stream().filter(it -> it.renewal() == Renewal.UNCHANGED).toList();
    var text = new StringJoiner("; ");
    if (!renewed.isEmpty()) {
      text.add("new on " + nodes(renewed));
    }
    if (!unchanged.isEmpty()) {
      text.add("unchanged on " + nodes(unchanged));
    }
    var notCompared =
        statuses.stream()
            .filter(it -> it.nodeChanged() && it.renewal() == Renewal.NOT_COMPARED)
            .toList();
    if (!notCompared.isEmpty()) {
      var certificates = notCompared.stream().map(CertificateStatus::certificate).toList();
      text.add(
          "not compared on %s, whose old certificate this run did not see (earliest expiry now: %s)"
              .formatted(nodes(notCompared), earliestExpiry(certificates)));
    }
    return text.toString();
  }

  private static String nodes(List<CertificateStatus> statuses) {
    return PlannerMessageFormat.nodes(statuses.stream().map(CertificateStatus::nodeId).toList());
  }
}
