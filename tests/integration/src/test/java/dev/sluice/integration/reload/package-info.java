/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.reload;

import org.jspecify.annotations.NullMarked;
