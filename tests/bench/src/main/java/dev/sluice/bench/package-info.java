// SPDX-License-Identifier: Apache-2.0
/** Measures the overhead of the proxy. Run it with {@code tests/bench/run}. */
@NullMarked
package dev.sluice.bench;

import org.jspecify.annotations.NullMarked;
