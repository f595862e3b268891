// SPDX-License-Identifier: Apache-2.0
/** Observes the replicas, ISR and minimum ISR of every partition. */
@NullMarked
package dev.sluice.roller.runtime.observe.partition;

import org.jspecify.annotations.NullMarked;
