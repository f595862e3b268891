/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.security;

import org.jspecify.annotations.NullMarked;
