package dev.sluice.integration.kubernetes;

import dev.sluice.integration.fixture.PodImages;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Installs the roller chart with the eviction webhook. */
final class RollerRelease {

  static final String SELECTOR = "app.kubernetes.io/name=sluice-roller";

  /** The start of the line that {@code kubectl drain} prints when the webhook denies. */
  static final String DENIAL =
      "(will retry after 5s): admission webhook \"evictions.sluice.dev\" denied the request:"
          + " Cannot evict pod ";

  private static final String NAME = "sluice-roller";
  private static final Path CHART = Path.of("../..", "deploy", "helm", NAME);

  private RollerRelease() {}

  /** Installs the chart with the given values, and waits until this many replicas are ready. */
  static void install(TestKubernetes kubernetes, Path dir, int replicas, String values)
      throws IOException {
    var authority = TestCertificateAuthority.create("webhook");
    var certificate = authority.issue(NAME, "dns:" + NAME + ".kafka.svc");
    kubernetes.kubectl(
        "create",
        "secret",
        "tls",
        "webhook",
        "--cert=" + certificate.writeCertificateChain(dir.resolve("webhook.crt")),
        "--key=" + certificate.writePrivateKey(dir.resolve("webhook.key")));
    kubernetes.registerImage("sluice", PodImages.sluice());
    kubernetes.helm(
        "install",
        NAME,
        CHART.toString(),
        "--values=" + Files.writeString(dir.resolve("values.yaml"), values),
        "--set=replicaCount=" + replicas,
        "--set=webhook.enabled=true,webhook.tls.secretName=webhook",
        "--set-file=webhook.tls.caBundle="
            + authority.root().writeCertificateChain(dir.resolve("webhook-ca.crt")));
    kubernetes.awaitReadyPods(SELECTOR, replicas);
  }

  /** Merges the given values into those of the release, and waits until its new pods are ready. */
  static void upgrade(TestKubernetes kubernetes, Path dir, String values) throws IOException {
    var file = Files.writeString(dir.resolve("values.yaml"), values);
    kubernetes.helm("upgrade", NAME, CHART.toString(), "--reuse-values", "--values=" + file);
    kubernetes.kubectl("rollout", "status", "deployment", NAME);
  }
}
