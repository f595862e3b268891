// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import java.util.UUID;

/**
 * Names the clients, groups and topics of one audit, so that concurrent audits can share a cluster
 * and a JVM.
 *
 * @param id a short random ID
 * @param namespace the infix of topic, group and transactional IDs
 */
public record AuditRunId(String id, String namespace) {

  public static final String PREFIX = "audit-";

  private static final int ID_LENGTH = 6;

  public static AuditRunId random() {
    var id = UUID.randomUUID().toString().substring(0, ID_LENGTH);
    return new AuditRunId(id, id);
  }

  public AuditRunId withNamespace(String name) {
    return new AuditRunId(id, name);
  }

  /** Returns a client ID that is unique in this JVM. */
  public String clientId(String client) {
    return PREFIX + id + "-" + client;
  }

  /** Returns the name used for a client's topic, group and transactional ID. */
  public String resourceName(String client) {
    return PREFIX + namespace + "-" + client;
  }

  public String outputTopic(String client) {
    return resourceName(client) + "-copy";
  }
}
