// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.ClientSettings;
import dev.sluice.roller.runtime.platform.VerifyHook;
import java.util.List;
import java.util.Optional;

/**
 * The optional checks of a changed node. Its listeners are always checked.
 *
 * @param canaryTopic also the prefix of the canary's consumer groups; empty for Sluice's own topic
 */
public record VerifySettings(
    List<CanaryClient> canaries, Optional<String> canaryTopic, Optional<VerifyHook> hook) {

  public VerifySettings {
    canaries = List.copyOf(canaries);
  }

  /**
   * The settings of one canary, which are read when a run starts.
   *
   * @param name identifies the canary in messages
   */
  public record CanaryClient(String name, ClientSettings.Source settings) {}
}
