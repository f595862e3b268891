// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.proxy.runtime.config.ProxyConfig;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The validated configuration of a proxy process.
 *
 * @param escalation the webhook to call when a virtual cluster fails
 */
public record ProxyServerConfig(
    ManagementConfig management,
    ProxyConfig proxy,
    Optional<FailureWebhookConfig> escalation,
    ReloadConfig reload,
    ConfigDigests digests) {

  /**
   * Returns the files that are renewed without a reload, each with the digest of its content at
   * load time.
   */
  public SortedMap<Path, String> referencedFiles() {
    var files = new TreeMap<Path, String>();
    management.tls().ifPresent(tls -> files.putAll(tls.digests()));
    proxy.virtualClusters().stream()
        .flatMap(cluster -> cluster.files().stream())
        .forEach(file -> files.put(file.path(), file.digest()));
    return Collections.unmodifiableSortedMap(files);
  }
}
