/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.drain;

import org.jspecify.annotations.NullMarked;
