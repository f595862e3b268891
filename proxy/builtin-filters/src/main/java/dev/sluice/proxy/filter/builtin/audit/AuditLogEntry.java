// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/** An entry in the audit log. */
sealed interface AuditLogEntry {

  /** A request and the resources that it names. */
  record Request(List<String> resources, boolean validateOnly) implements AuditLogEntry {}

  /**
   * A response.
   *
   * @param errorCounts the count of each error code, including {@code NONE}
   * @param results the error code of each resource
   * @param validateOnly whether the request was a dry run
   */
  record Response(Map<String, Integer> errorCounts, List<String> results, boolean validateOnly)
      implements AuditLogEntry {

    /** Returns whether the response has no error for any resource. */
    boolean succeeded() {
      return errorCounts.keySet().stream().allMatch(Errors.NONE.name()::equals);
    }
  }
}
