// SPDX-License-Identifier: Apache-2.0
/** Reads and watches Kubernetes resources and maps them to the inputs of the planner. */
@NullMarked
package dev.sluice.roller.kubernetes.observe;

import org.jspecify.annotations.NullMarked;
