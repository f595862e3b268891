/**
 * The records of the control log and the fence log, and the pure state machines that the commands
 * and the proxy instances run on them.
 */
@NullMarked
package dev.sluice.switchover.protocol;

import org.jspecify.annotations.NullMarked;
