/** Switchovers with real clusters, MirrorMaker 2, proxy processes and commands. */
@NullMarked
package dev.sluice.integration.switchover;

import org.jspecify.annotations.NullMarked;
