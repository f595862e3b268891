/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.kubernetes;

import org.jspecify.annotations.NullMarked;
