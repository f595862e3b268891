// SPDX-License-Identifier: Apache-2.0
/** Stores the journal in files, so that an interrupted roll can resume. */
@NullMarked
package dev.sluice.roller.runtime.journal;

import org.jspecify.annotations.NullMarked;
