package dev.sluice.filters.audit;

import dev.sluice.filter.RequestHeader;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/** An entry in the audit log. */
sealed interface AuditLine {

  /** A request and the resources that it names. */
  record Asked(RequestHeader header, InetSocketAddress client, List<String> about)
      implements AuditLine {}

  /** A response and the count of each error code in it, including {@code NONE}. */
  record Answered(RequestHeader header, InetSocketAddress client, Map<String, Integer> outcomes)
      implements AuditLine {}
}
