// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import java.util.SortedMap;

/**
 * What one client experienced. Record counts cover the whole run, and the rest covers the events.
 *
 * @param library the Java client's release, such as {@code Java 3.9}, or empty for other clients
 * @param errors the number of errors that reached the application, by message
 */
record ClientResult(
    String library,
    String client,
    long lost,
    long duplicated,
    long reordered,
    long corrupted,
    long rebalances,
    SortedMap<String, Long> errors) {

  boolean usesJava() {
    return !library.isEmpty();
  }

  String title() {
    return usesJava() ? library + " " + client.replace("java-", "") : client;
  }
}
