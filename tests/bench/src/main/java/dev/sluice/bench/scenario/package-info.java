// SPDX-License-Identifier: Apache-2.0
/** The measurement procedure for each kind of workload. */
@NullMarked
package dev.sluice.bench.scenario;

import org.jspecify.annotations.NullMarked;
