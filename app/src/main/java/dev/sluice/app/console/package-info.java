/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.console;

import org.jspecify.annotations.NullMarked;
