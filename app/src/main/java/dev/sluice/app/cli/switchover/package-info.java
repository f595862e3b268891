/** The {@code sluice switchover} commands. */
@NullMarked
package dev.sluice.app.cli.switchover;

import org.jspecify.annotations.NullMarked;
