// SPDX-License-Identifier: Apache-2.0
/** Deliberate violations of the rules for pure modules, used by {@code ArchitectureRulesTest}. */
@NullMarked
package dev.sluice.proxy.lifecycle.offender;

import org.jspecify.annotations.NullMarked;
