/** Reads the control log and the fence log with the discovery credentials. */
@NullMarked
package dev.sluice.switchover.proxy.log;

import org.jspecify.annotations.NullMarked;
