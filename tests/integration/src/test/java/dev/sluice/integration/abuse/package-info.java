/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.abuse;

import org.jspecify.annotations.NullMarked;
