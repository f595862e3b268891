/** Compares the partitions of the source with their copies, record by record. */
@NullMarked
package dev.sluice.switchover.command.compare;

import org.jspecify.annotations.NullMarked;
