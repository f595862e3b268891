// SPDX-License-Identifier: Apache-2.0
/** Enforces module dependencies, package layers and coding rules. */
@NullMarked
package dev.sluice.architecture;

import org.jspecify.annotations.NullMarked;
