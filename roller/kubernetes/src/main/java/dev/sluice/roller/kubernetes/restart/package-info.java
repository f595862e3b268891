// SPDX-License-Identifier: Apache-2.0
/**
 * Evicts pods, publishes restart events and removes the annotations of completed restart requests.
 */
@NullMarked
package dev.sluice.roller.kubernetes.restart;

import org.jspecify.annotations.NullMarked;
