// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.roller.kubernetes.KubernetesRollContext;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.platform.Placeholders;
import dev.sluice.roller.runtime.platform.SharedSshLogins;
import dev.sluice.roller.runtime.session.RollEnvironment;
import dev.sluice.roller.runtime.session.RollSession;
import dev.sluice.roller.runtime.session.SessionConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Optional;

/** The clients and the platform of a roll configuration. */
public final class ConfiguredRollEnvironment implements RollEnvironment {
  private final RollConfig config;

  public ConfiguredRollEnvironment(RollConfig config) {
    this.config = config;
  }

  /** Connects to the cluster; see {@link RollSession#open}. */
  public static RollSession openSession(RollConfig config)
      throws IOException, InterruptedException {
    return RollSession.open(new ConfiguredRollEnvironment(config));
  }

  /** Returns the Kubernetes cluster of a session, or empty on other platforms. */
  public static Optional<KubernetesRollContext> kubernetesOf(RollSession session) {
    return session.platform() instanceof Connection(_, var kubernetes, _)
        ? kubernetes
        : Optional.empty();
  }

  @Override
  public SessionConfig config() {
    return new SessionConfig(
        config.kafka().bootstrapServers(),
        config.stateDir(),
        config.policy(),
        config.nodes(),
        config.variables(),
        config.platform().findCommands(),
        !(config.platform() instanceof PlatformConfig.None));
  }

  @Override
  public AdminClients openAdminClients(String bootstrapServers)
      throws IOException, InterruptedException {
    return AdminClients.open(
        bootstrapServers,
        bootstrapControllers(),
        new ClientSettingsLoader(config.kafka().brokers()),
        new ClientSettingsLoader(config.kafka().controllers()));
  }

  @Override
  public PlatformConnection openPlatform() {
    return new Connection(config, openKubernetes(), new SharedSshLogins());
  }

  Optional<KubernetesRollContext> openKubernetes() {
    return config.platform() instanceof PlatformConfig.Kubernetes(var settings)
        ? Optional.of(KubernetesRollContext.open(settings))
        : Optional.empty();
  }

  /**
   * Repeats an address with {@code {pod}} for each controller pod. Strimzi has no Service that
   * selects only the controllers.
   */
  private Optional<String> bootstrapControllers() throws IOException, InterruptedException {
    var template = config.kafka().bootstrapControllers();
    boolean namesPod =
        template.isPresent() && Placeholders.names(template.get()).anyMatch("pod"::equals);
    if (!namesPod || !(config.platform() instanceof PlatformConfig.Kubernetes(var settings))) {
      return template;
    }
    var addresses = new ArrayList<String>();
    try (var kubernetes = KubernetesRollContext.open(settings)) {
      for (var node : kubernetes.listNodes()) {
        if (node.roles().contains(NodeRole.CONTROLLER)) {
          addresses.add(
              Placeholders.expand(template.get(), node.id(), kubernetes.templateVariables(node)));
        }
      }
    }
    if (addresses.isEmpty()) {
      throw new IOException(
          "kafka.bootstrapControllers contains {pod}, but no selected pod is a controller.");
    }
    return Optional.of(String.join(",", addresses));
  }

  private record Connection(
      RollConfig config, Optional<KubernetesRollContext> kubernetes, SharedSshLogins sshLogins)
      implements PlatformConnection {
    @Override
    public Components forCluster(String clusterId) {
      return new RollComponentsFactory(config, clusterId, kubernetes, sshLogins);
    }

    @Override
    public void close() {
      sshLogins.close();
      kubernetes.ifPresent(KubernetesRollContext::close);
    }
  }
}
