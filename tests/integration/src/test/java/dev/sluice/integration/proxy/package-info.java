/** PLACEHOLDER. */
@NullMarked
package dev.sluice.integration.proxy;

import org.jspecify.annotations.NullMarked;
