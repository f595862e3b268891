package dev.sluice.audit;

import java.util.UUID;

/**
 * Names the clients, groups and topics of one audit, so that concurrent audits can share a cluster
 * and a JVM.
 *
 * @param id a short random ID
 * @param names the infix of topic, group and transactional IDs
 */
record RunName(String id, String names) {

  static final String PREFIX = "audit-";

  private static final int LETTERS = 6;

  static RunName any() {
    var id = UUID.randomUUID().toString().substring(0, LETTERS);
    return new RunName(id, id);
  }

  RunName named(String part) {
    return new RunName(id, part);
  }

  /** Returns a client ID that is unique in this JVM. */
  String client(String client) {
    return PREFIX + id + "-" + client;
  }

  /** Returns the name used for a client's topic, group and transactional ID. */
  String of(String client) {
    return PREFIX + names + "-" + client;
  }

  String copyOf(String client) {
    return of(client) + "-copy";
  }
}
