// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import java.time.Instant;

/** The latest error that a broker has sent on a connection, in a response to Produce or Fetch. */
public record LastError(String api, String error, Instant at) {}
