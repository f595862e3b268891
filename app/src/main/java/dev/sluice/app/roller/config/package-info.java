// SPDX-License-Identifier: Apache-2.0
/** Parses and validates the roller's configuration file. */
@NullMarked
package dev.sluice.app.roller.config;

import org.jspecify.annotations.NullMarked;
