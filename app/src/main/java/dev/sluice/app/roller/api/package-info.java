/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.roller.api;

import org.jspecify.annotations.NullMarked;
