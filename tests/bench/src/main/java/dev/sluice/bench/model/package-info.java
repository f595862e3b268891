// SPDX-License-Identifier: Apache-2.0
/** Workloads, samples and statistics. */
@NullMarked
package dev.sluice.bench.model;

import org.jspecify.annotations.NullMarked;
