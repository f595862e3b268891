// SPDX-License-Identifier: Apache-2.0
/** Tracks and forecasts the progress of a roll for reports. */
@NullMarked
package dev.sluice.roller.runtime.status;

import org.jspecify.annotations.NullMarked;
