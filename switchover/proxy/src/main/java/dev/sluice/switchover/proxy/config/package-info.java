/** The keys {@code switchover} and {@code targetCluster.map} of a virtual cluster. */
@NullMarked
package dev.sluice.switchover.proxy.config;

import org.jspecify.annotations.NullMarked;
