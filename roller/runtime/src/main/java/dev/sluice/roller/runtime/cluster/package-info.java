/**
 * Observes a Kafka cluster with concurrent probes and executes restarts, config updates and leader
 * elections.
 */
@NullMarked
package dev.sluice.roller.runtime.cluster;

import org.jspecify.annotations.NullMarked;
