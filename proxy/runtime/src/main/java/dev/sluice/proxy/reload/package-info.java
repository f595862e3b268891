/**
 * Applies a new configuration to a running proxy by executing the actions of the reload state
 * machine. Reloads run one at a time on the control thread.
 */
@NullMarked
package dev.sluice.proxy.reload;

import org.jspecify.annotations.NullMarked;
