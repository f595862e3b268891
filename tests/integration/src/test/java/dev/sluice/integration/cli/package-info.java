/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.cli;

import org.jspecify.annotations.NullMarked;
