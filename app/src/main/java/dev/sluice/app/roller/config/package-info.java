/** Parses and validates the roller's configuration file. */
@NullMarked
package dev.sluice.app.roller.config;

import org.jspecify.annotations.NullMarked;
