/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.roller;

import org.jspecify.annotations.NullMarked;
