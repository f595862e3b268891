/** Observes and restarts nodes by running commands that the operator configures. */
@NullMarked
package dev.sluice.roller.runtime.platform;

import org.jspecify.annotations.NullMarked;
