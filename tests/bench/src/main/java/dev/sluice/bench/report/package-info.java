// SPDX-License-Identifier: Apache-2.0
/** Formats benchmark results as Markdown. */
@NullMarked
package dev.sluice.bench.report;

import org.jspecify.annotations.NullMarked;
