// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

/**
 * The context in which a filter is created.
 *
 * @param name the name of the filter definition in the configuration
 * @param virtualCluster the name of the virtual cluster
 * @param generation the virtual cluster's configuration generation, starting at 1
 * @param kafkaClient a client for the Kafka cluster, usable from {@link Filter#initialize()} until
 *     the filter is closed
 */
public record FilterFactoryContext(
    String name, String virtualCluster, int generation, FilterKafkaClient kafkaClient) {

  /** Creates a context without a Kafka cluster, for tests. */
  public FilterFactoryContext(String name, String virtualCluster, int generation) {
    this(name, virtualCluster, generation, FilterKafkaClient.UNAVAILABLE);
  }
}
