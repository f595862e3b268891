/** Measures the overhead of the proxy. Run it with {@code tools/bench/run}. */
@NullMarked
package dev.sluice.bench;

import org.jspecify.annotations.NullMarked;
