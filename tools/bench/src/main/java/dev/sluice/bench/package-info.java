/**
 * Compares the overhead of Sluice with direct connections, a plain TCP relay and other proxies. Run
 * it with {@code tools/bench/run}.
 *
 * <p>Each round runs a workload through every variant in random order. Variants are compared within
 * a round, mainly by CPU time per byte, to reduce the effect of noise. Results never fail the
 * build.
 */
@NullMarked
package dev.sluice.bench;

import org.jspecify.annotations.NullMarked;
