/** Stores the journal and the lock of a roll in files. */
@NullMarked
package dev.sluice.roller.store;

import org.jspecify.annotations.NullMarked;
