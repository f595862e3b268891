/** PLACEHOLDER. */
@NullMarked
package dev.sluice.protocol.reject;

import org.jspecify.annotations.NullMarked;
