// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The charts in {@code deploy/helm}. A test that renders one is skipped if helm is missing. */
public enum HelmChart {
  PROXY("sluice-proxy"),
  ROLLER("sluice-roller");

  /** The minimal values of the roller for a StatefulSet. */
  public static final String STATEFUL_SET_VALUES =
      """
      config:
        platform: { kubernetes: { pods: [ { labels: { app: kafka }, roles: [broker] } ] } }
        kafka: { bootstrapServers: "kafka:9092" }
      """;

  private final String chartName;

  HelmChart(String chartName) {
    this.chartName = chartName;
  }

  /** Returns the name of the chart, which is also that of the release and of its resources. */
  public String chartName() {
    return chartName;
  }

  public Path dir() {
    return Path.of("../../deploy/helm", chartName).toAbsolutePath().normalize();
  }

  /** Renders the roller's service account, role and role binding under the given name. */
  public static List<GenericKubernetesResource> rollerAccount(String name, String action) {
    return ROLLER.render(
        STATEFUL_SET_VALUES,
        "--set=fullnameOverride=" + name + ",config.platform.kubernetes.action=" + action,
        "--show-only=templates/serviceaccount.yaml",
        "--show-only=templates/rbac.yaml");
  }

  /** Skips the test unless helm is on the PATH. */
  public static void assumeHelmInstalled() {
    boolean installed =
        Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
            .anyMatch(dir -> Files.isExecutable(Path.of(dir, "helm")));

    assumeTrue(installed, "helm is not installed");
  }

  /**
   * Renders the chart for the namespace {@code kafka}.
   *
   * @param values the contents of a values file, which overrides those in the options
   * @param options options of {@code helm template}
   * @throws IllegalArgumentException with helm's message, if it rejects the values
   */
  public List<GenericKubernetesResource> render(String values, String... options) {
    assumeHelmInstalled();
    var command = new ArrayList<>(List.of("helm", "template", chartName, dir().toString()));
    command.addAll(List.of(options));
    command.addAll(List.of("--namespace=kafka", "--values=-"));
    try {
      var helm = new ProcessBuilder(command).start();
      try (var stdin = helm.getOutputStream()) {
        stdin.write(values.getBytes(UTF_8));
      }
      var manifests = new String(helm.getInputStream().readAllBytes(), UTF_8);
      var errors = new String(helm.getErrorStream().readAllBytes(), UTF_8);
      if (helm.onExit().join().exitValue() != 0) {
        throw new IllegalArgumentException(errors);
      }
      return Stream.of(manifests.split("(?m)^---$", -1))
          .filter(document -> document.contains("\nkind: "))
          .map(document -> Serialization.unmarshal(document, GenericKubernetesResource.class))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
