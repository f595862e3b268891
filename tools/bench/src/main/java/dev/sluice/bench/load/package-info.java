/**
 * The load generator, which runs in its own JVM and executes commands from the benchmark runner.
 */
@NullMarked
package dev.sluice.bench.load;

import org.jspecify.annotations.NullMarked;
