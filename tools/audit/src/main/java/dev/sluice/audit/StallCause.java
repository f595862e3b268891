// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientLedger;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The reasons, recognized in a client's errors and warnings, why waiting longer would not help. */
enum StallCause {
  AUTHENTICATION(
      "authentication failed", "authentication ?(failed|exception)|failed authentication"),
  AUTHORIZATION("authorization failed", "authorization.?(failed|exception)|not authorized"),
  NOT_ENOUGH_REPLICAS("there are not enough in-sync replicas", "not.?enough.?(in-sync )?replicas"),
  UNREACHABLE("a broker is unreachable", "could not be established|UnknownHostException");

  private final String description;
  private final Pattern pattern;

  StallCause(String description, String pattern) {
    this.description = description;
    this.pattern = Pattern.compile(pattern, Pattern.CASE_INSENSITIVE);
  }

  /** Returns the first cause that matches, followed by the client's own message. */
  static Optional<String> find(ClientLedger ledger) {
    return Arrays.stream(values()).flatMap(cause -> cause.findIn(ledger).stream()).findFirst();
  }

  /** Returns this cause, followed by the client's own message, if the client has reported it. */
  Optional<String> findIn(ClientLedger ledger) {
    return ledger.incidents().incidentsByMessage(AuditPhase.WARM_UP).keySet().stream()
        .filter(pattern.asPredicate())
        .map(message -> "%s (%s)".formatted(description, message))
        .findFirst();
  }

  /** Returns the client's most frequent message, for a stall with none of these causes. */
  static String describeUnknown(ClientLedger ledger) {
    return ledger.incidents().incidentsByMessage(AuditPhase.WARM_UP).entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(entry -> "its most frequent problem was '" + entry.getKey() + "'")
        .orElse("it got neither a response nor an error");
  }
}
