// SPDX-License-Identifier: Apache-2.0
/** Connects to a Kafka cluster, runs probes with timeouts and classifies their errors. */
@NullMarked
package dev.sluice.roller.runtime.client;

import org.jspecify.annotations.NullMarked;
