// SPDX-License-Identifier: Apache-2.0
/**
 * HTTP server code that the proxy and the roller share: authorization, limits, error responses and
 * the dashboard.
 */
@NullMarked
package dev.sluice.app.http;

import org.jspecify.annotations.NullMarked;
