/**
 * Enforces module dependencies, package layers and coding rules, and checks that generated files
 * match the code.
 */
@NullMarked
package dev.sluice.architecture;

import org.jspecify.annotations.NullMarked;
