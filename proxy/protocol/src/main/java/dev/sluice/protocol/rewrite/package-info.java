/** PLACEHOLDER. */
@NullMarked
package dev.sluice.protocol.rewrite;

import org.jspecify.annotations.NullMarked;
