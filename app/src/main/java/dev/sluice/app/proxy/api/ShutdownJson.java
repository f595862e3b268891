// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import org.jspecify.annotations.Nullable;

/**
 * The response to a stop request.
 *
 * @param shutdownTimeout an ISO 8601 duration
 * @param result what happened to the connections, if the request has waited for the shutdown
 */
public record ShutdownJson(String shutdownTimeout, @Nullable DrainCounts result) {}
