/** Observes nodes as clients see them: their listeners, a canary client and the verify hook. */
@NullMarked
package dev.sluice.roller.runtime.verify;

import org.jspecify.annotations.NullMarked;
