/**
 * HTTP server code that the proxy and the roller share: authorization, error responses, server-sent
 * events and the dashboard.
 */
@NullMarked
package dev.sluice.app.http;

import org.jspecify.annotations.NullMarked;
