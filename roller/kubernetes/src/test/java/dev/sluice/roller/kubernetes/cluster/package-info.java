// SPDX-License-Identifier: Apache-2.0
/** Gives tests access to the real node that {@code tests/kubernetes/node} starts. */
@NullMarked
package dev.sluice.roller.kubernetes.cluster;

import org.jspecify.annotations.NullMarked;
