/** Formats benchmark results as Markdown and updates {@code docs/performance.md}. */
@NullMarked
package dev.sluice.bench.report;

import org.jspecify.annotations.NullMarked;
