// SPDX-License-Identifier: Apache-2.0
/** Immutable values that all parts of the roller use: a node, an observation, an outcome. */
@NullMarked
package dev.sluice.roller.runtime.model;

import org.jspecify.annotations.NullMarked;
