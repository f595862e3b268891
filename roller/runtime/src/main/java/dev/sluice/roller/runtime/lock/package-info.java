// SPDX-License-Identifier: Apache-2.0
/**
 * Keeps two rollers from working at once. The lock in Kafka protects the cluster, and the file lock
 * protects a journal.
 */
@NullMarked
package dev.sluice.roller.runtime.lock;

import org.jspecify.annotations.NullMarked;
