// SPDX-License-Identifier: Apache-2.0
/**
 * Discovers the brokers of the target Kafka cluster, caches their addresses, connects to them and
 * monitors their health.
 */
@NullMarked
package dev.sluice.proxy.runtime.upstream;

import org.jspecify.annotations.NullMarked;
