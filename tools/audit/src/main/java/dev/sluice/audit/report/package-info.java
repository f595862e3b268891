// SPDX-License-Identifier: Apache-2.0
/** Formats audit reports as tables and JSON. */
@NullMarked
package dev.sluice.audit.report;

import org.jspecify.annotations.NullMarked;
