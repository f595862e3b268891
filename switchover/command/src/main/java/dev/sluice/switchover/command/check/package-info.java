/** Observes both clusters, and decides whether the clients may move. */
@NullMarked
package dev.sluice.switchover.command.check;

import org.jspecify.annotations.NullMarked;
