// SPDX-License-Identifier: Apache-2.0
/**
 * The Lease that allows one roll per Kafka cluster, and the ConfigMap journal from which another
 * process can resume it.
 */
@NullMarked
package dev.sluice.roller.kubernetes.coordination;

import org.jspecify.annotations.NullMarked;
