/** Configures, starts and monitors the broker, load generator and proxy processes. */
@NullMarked
package dev.sluice.bench.process;

import org.jspecify.annotations.NullMarked;
