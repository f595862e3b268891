/** Pauses the clients, fences the source, and commits or aborts the move. */
@NullMarked
package dev.sluice.switchover.command.cutover;

import org.jspecify.annotations.NullMarked;
