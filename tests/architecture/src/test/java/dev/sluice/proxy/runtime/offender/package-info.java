// SPDX-License-Identifier: Apache-2.0
/**
 * Deliberate violations of the rules for the proxy runtime, used by {@code ArchitectureRulesTest}.
 */
@NullMarked
package dev.sluice.proxy.runtime.offender;

import org.jspecify.annotations.NullMarked;
