package dev.sluice.app.proxy.config;

import dev.sluice.lifecycle.reload.ReloadPolicy;

/**
 * Configures reloads.
 *
 * @param watch whether a change to the configuration file or a referenced file triggers a reload
 */
public record ReloadConfig(boolean watch, ReloadPolicy policy) {

  public static final ReloadConfig DEFAULT = new ReloadConfig(true, ReloadPolicy.DEFAULT);
}
