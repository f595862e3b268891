/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.roller.config;

import org.jspecify.annotations.NullMarked;
