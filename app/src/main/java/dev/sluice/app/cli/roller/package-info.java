/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.cli.roller;

import org.jspecify.annotations.NullMarked;
