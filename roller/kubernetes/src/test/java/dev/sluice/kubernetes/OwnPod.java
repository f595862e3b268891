package dev.sluice.kubernetes;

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
final class OwnPod implements AutoCloseable {

  private final Map<String, @Nullable String> before = new HashMap<>();
  private final Path token;

  OwnPod(Path folder, String token, String host, int port) throws IOException {
    this.token = Files.writeString(folder.resolve("token"), token);
    set("kubernetes.auth.tryKubeConfig", "false");
    set("KUBERNETES_SERVICE_HOST", host);
    set("KUBERNETES_SERVICE_PORT", Integer.toString(port));
    set("kubernetes.auth.serviceAccount.token", this.token.toString());
    set(
        "kubenamespace",
        Files.writeString(folder.resolve("namespace"), SimKubelet.NAMESPACE).toString());
  }

  OwnPod certificates(Path file) {
    set("kubernetes.certs.ca.file", file.toString());
    return this;
  }

  OwnPod plain(String url) {
    set("kubernetes.master", url);
    return this;
  }

  /** Replaces the token file, as the kubelet does periodically. */
  void rotate(String next) throws IOException {
    Files.writeString(token, next);
  }

  private void set(String property, String value) {
    before.put(property, System.setProperty(property, value));
  }

  @Override
  public void close() {
    before.forEach(
        (property, value) -> {
          if (value == null) {
            System.clearProperty(property);
          } else {
            System.setProperty(property, value);
          }
        });
  }
}
