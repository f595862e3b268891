// SPDX-License-Identifier: Apache-2.0
/** The {@code sluice roll} commands and their output formats. */
@NullMarked
package dev.sluice.app.cli.roller;

import org.jspecify.annotations.NullMarked;
