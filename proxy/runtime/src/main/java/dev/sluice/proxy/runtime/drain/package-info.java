// SPDX-License-Identifier: Apache-2.0
/**
 * Schedules the closing or switching of client connections during a drain or reload, and reports
 * the progress and result.
 */
@NullMarked
package dev.sluice.proxy.runtime.drain;

import org.jspecify.annotations.NullMarked;
