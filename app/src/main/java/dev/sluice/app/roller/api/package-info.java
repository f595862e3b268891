// SPDX-License-Identifier: Apache-2.0
/** The roller's status API, health probes and metrics. */
@NullMarked
package dev.sluice.app.roller.api;

import org.jspecify.annotations.NullMarked;
