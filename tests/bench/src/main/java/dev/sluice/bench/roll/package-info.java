// SPDX-License-Identifier: Apache-2.0
/** Benchmarks of the roller, which run the {@code sluice roll} commands of a distribution. */
@NullMarked
package dev.sluice.bench.roll;

import org.jspecify.annotations.NullMarked;
