/** PLACEHOLDER. */
@NullMarked
package dev.sluice.protocol.scan;

import org.jspecify.annotations.NullMarked;
