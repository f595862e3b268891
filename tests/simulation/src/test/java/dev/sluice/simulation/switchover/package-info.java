/** Simulates the commands and the proxy instances of a switchover. */
@NullMarked
package dev.sluice.simulation.switchover;

import org.jspecify.annotations.NullMarked;
