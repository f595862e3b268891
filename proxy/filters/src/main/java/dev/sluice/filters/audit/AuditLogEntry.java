package dev.sluice.filters.audit;

import dev.sluice.filter.RequestHeader;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/** An entry in the audit log. */
sealed interface AuditLogEntry {

  /** A request and the resources that it names. */
  record Request(RequestHeader header, InetSocketAddress clientAddress, List<String> resources)
      implements AuditLogEntry {}

  /** A response and the count of each error code in it, including {@code NONE}. */
  record Response(
      RequestHeader header, InetSocketAddress clientAddress, Map<String, Integer> errorCounts)
      implements AuditLogEntry {}
}
