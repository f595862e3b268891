/** Deliberate violations of the rules for pure modules, used by {@code ArchitectureRulesTest}. */
@NullMarked
package dev.sluice.lifecycle.offender;

import org.jspecify.annotations.NullMarked;
