// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * What the proxy has done with a version of its configuration file, as documented in {@code
 * openapi.json}. A caller without the token can get it, so it has nothing else of the status.
 *
 * @param reload the number of the reload that has read the file, or 0 for the start of the process
 * @param causes why the file was rejected
 */
public record ConfigurationFileJson(long reload, State state, List<String> causes) {
  /** A file is pending while the proxy starts, reloads or stops. */
  public enum State {
    @JsonProperty("applied")
    APPLIED,
    @JsonProperty("pending")
    PENDING,
    @JsonProperty("rejected")
    REJECTED
  }
}
