// SPDX-License-Identifier: Apache-2.0
/** Seeded rolls of good and bad changes amid faults, judged only from outside the roller. */
@NullMarked
package dev.sluice.integration.roller.campaign;

import org.jspecify.annotations.NullMarked;
