/**
 * Discovers the brokers of the target Kafka cluster, caches their addresses and connects to them.
 */
@NullMarked
package dev.sluice.proxy.upstream;

import org.jspecify.annotations.NullMarked;
