// SPDX-License-Identifier: Apache-2.0
/**
 * JMH microbenchmarks for the proxy's data path and the roll planner. Run them with {@code
 * tests/bench/micro}.
 */
@NullMarked
package dev.sluice.bench.micro;

import org.jspecify.annotations.NullMarked;
