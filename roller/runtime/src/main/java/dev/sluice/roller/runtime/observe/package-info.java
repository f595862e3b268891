// SPDX-License-Identifier: Apache-2.0
/**
 * Observes a Kafka cluster with concurrent probes. Start with {@link
 * dev.sluice.roller.runtime.observe.ClusterObserver}, which builds the snapshot that the planner
 * classifies.
 */
@NullMarked
package dev.sluice.roller.runtime.observe;

import org.jspecify.annotations.NullMarked;
