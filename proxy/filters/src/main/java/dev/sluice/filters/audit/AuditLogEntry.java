package dev.sluice.filters.audit;

import java.util.List;
import java.util.Map;

/** An entry in the audit log. */
sealed interface AuditLogEntry {

  /** A request and the resources that it names. */
  record Request(List<String> resources, boolean validateOnly) implements AuditLogEntry {}

  /**
   * A response.
   *
   * @param errorCounts the count of each error code, including {@code NONE}
   * @param results the error code of each resource
   */
  record Response(Map<String, Integer> errorCounts, List<String> results)
      implements AuditLogEntry {}
}
