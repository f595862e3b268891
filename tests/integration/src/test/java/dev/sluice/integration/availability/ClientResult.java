package dev.sluice.integration.availability;

import java.util.SortedMap;

/**
 * What one client experienced. Record counts cover the whole run, and the rest covers the events.
 *
 * @param library the Java client's release, such as {@code Java 3.9}, or empty for other clients
 * @param records the records acknowledged to a producer or delivered to a consumer
 * @param errors the number of errors that reached the application, by message
 * @param canceledRequests the number of requests that a Java client canceled, by API
 */
record ClientResult(
    String library,
    String client,
    long records,
    long lost,
    long duplicated,
    long reordered,
    long corrupted,
    long rebalances,
    SortedMap<String, Long> errors,
    SortedMap<String, Long> canceledRequests,
    long longestPauseMs,
    long baselinePauseMs) {

  boolean usesJava() {
    return !library.isEmpty();
  }

  String title() {
    return usesJava() ? library + " " + client.replace("java-", "") : client;
  }
}
