/** Workloads, samples and statistics. */
@NullMarked
package dev.sluice.bench.model;

import org.jspecify.annotations.NullMarked;
