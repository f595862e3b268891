// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a pod's API server address and service account using system properties, which are
 * restored on close.
 */
final class InClusterEnvironment implements AutoCloseable {

  private final Map<String, @Nullable String> originalProperties = new HashMap<>();
  private final Path tokenFile;

  InClusterEnvironment(Path dir, String token, String host, int port) throws IOException {
    this.tokenFile = Files.writeString(dir.resolve("token"), token);
    set("kubernetes.auth.tryKubeConfig", "false");
    set("KUBERNETES_SERVICE_HOST", host);
    set("KUBERNETES_SERVICE_PORT", Integer.toString(port));
    set("kubernetes.auth.serviceAccount.token", this.tokenFile.toString());
    set(
        "kubenamespace",
        Files.writeString(dir.resolve("namespace"), SimKubelet.NAMESPACE).toString());
  }

  InClusterEnvironment withCaCertificate(Path file) {
    set("kubernetes.certs.ca.file", file.toString());
    return this;
  }

  InClusterEnvironment withPlaintextUrl(String url) {
    set("kubernetes.master", url);
    return this;
  }

  /** Replaces the token file, as the kubelet does periodically. */
  void rotateToken(String newToken) throws IOException {
    Files.writeString(tokenFile, newToken);
  }

  private void set(String property, String value) {
    originalProperties.put(property, System.setProperty(property, value));
  }

  @Override
  public void close() {
    originalProperties.forEach(
        (property, value) -> {
          if (value == null) {
            System.clearProperty(property);
          } else {
            System.setProperty(property, value);
          }
        });
  }
}
