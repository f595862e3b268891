// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Optional;

/**
 * A dynamic config as it was before a roll first changed it. Never a secret, because a roll changes
 * no secret dynamically.
 *
 * @param value empty if nothing was stored at this scope
 * @param managed whether Sluice had set the value
 */
public record OriginalConfig(
    String key, ConfigUpdateMode scope, Optional<String> value, boolean managed) {

  public boolean isChangedBy(ConfigOperation operation) {
    return key.equals(operation.key()) && scope == operation.scope();
  }
}
