// SPDX-License-Identifier: Apache-2.0
/** Gives tests access to the real cluster that {@code tests/kubernetes/cluster} starts. */
@NullMarked
package dev.sluice.roller.kubernetes.cluster;

import org.jspecify.annotations.NullMarked;
