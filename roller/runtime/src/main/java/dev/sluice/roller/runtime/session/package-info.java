/** Connects one command to a cluster: finds its nodes, and starts them if none of them runs. */
@NullMarked
package dev.sluice.roller.runtime.session;

import org.jspecify.annotations.NullMarked;
