/**
 * The {@code sluice switchover} commands, without their console. See {@code
 * docs/design/switchover.md}.
 */
@NullMarked
package dev.sluice.switchover.command;

import org.jspecify.annotations.NullMarked;
