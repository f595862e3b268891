/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.filter;

import org.jspecify.annotations.NullMarked;
