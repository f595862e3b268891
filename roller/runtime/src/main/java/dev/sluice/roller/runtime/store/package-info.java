/** Stores the journal and the lock of a roll in files. */
@NullMarked
package dev.sluice.roller.runtime.store;

import org.jspecify.annotations.NullMarked;
