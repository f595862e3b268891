// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.time.Duration;

/**
 * Determines how a proxy that is shutting down leaves its load balancer.
 *
 * @param delay how long the proxy keeps serving after it has become unready; not negative
 * @param closePortsFirst whether ports close as soon as the drain starts, which suits load
 *     balancers with TCP health checks
 */
public record ShutdownConfig(Duration delay, boolean closePortsFirst) {

  public static final ShutdownConfig DEFAULT = new ShutdownConfig(Duration.ZERO, false);
}
