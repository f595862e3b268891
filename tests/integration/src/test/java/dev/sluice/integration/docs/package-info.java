/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.docs;

import org.jspecify.annotations.NullMarked;
