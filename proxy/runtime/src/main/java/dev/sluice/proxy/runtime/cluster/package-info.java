// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the lifecycle of each virtual cluster and manages its generations. A generation holds the
 * resources of one configuration: endpoints, TLS contexts, filters and connections.
 */
@NullMarked
package dev.sluice.proxy.runtime.cluster;

import org.jspecify.annotations.NullMarked;
