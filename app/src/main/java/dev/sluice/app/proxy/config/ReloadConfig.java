// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

/**
 * Configures reloads.
 *
 * @param watch whether a change to the configuration file or a referenced file triggers a reload
 */
public record ReloadConfig(boolean watch) {

  public static final ReloadConfig DEFAULT = new ReloadConfig(true);
}
