/** Formats benchmark results as Markdown and updates {@code docs/design/performance.md}. */
@NullMarked
package dev.sluice.bench.report;

import org.jspecify.annotations.NullMarked;
