/** Creates and deletes the copies on the target, and follows the progress of the mirror. */
@NullMarked
package dev.sluice.switchover.command.copy;

import org.jspecify.annotations.NullMarked;
