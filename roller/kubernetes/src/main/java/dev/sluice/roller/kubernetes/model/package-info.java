// SPDX-License-Identifier: Apache-2.0
/** Settings and immutable views of pods, their owners and disruption budgets. */
@NullMarked
package dev.sluice.roller.kubernetes.model;

import org.jspecify.annotations.NullMarked;
