/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.roller;

import org.jspecify.annotations.NullMarked;
