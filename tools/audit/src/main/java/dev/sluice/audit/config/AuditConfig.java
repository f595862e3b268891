// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The immutable configuration of an audit.
 *
 * @param bootstrapServers the address used by the audited clients
 * @param directBootstrapServers the address used to create and verify topics, which may bypass the
 *     proxy
 * @param clients the clients to run
 * @param load the load of each producer
 * @param partitions the number of partitions per topic
 * @param warmUpTimeout the maximum duration of the warm-up
 * @param clientsDir the directory in which the external clients are installed
 * @param clientConfigs additional Java client properties, such as TLS settings
 * @param security the credentials of external clients, or empty for plaintext
 * @param commandConfig the operator's file from which the TLS and SASL settings come, if any
 * @param namespace the infix of topic, group and transactional IDs, or empty for a random one
 */
public record AuditConfig(
    String bootstrapServers,
    String directBootstrapServers,
    ClientSelection clients,
    LoadProfile load,
    int partitions,
    Duration warmUpTimeout,
    Optional<Path> clientsDir,
    Map<String, String> clientConfigs,
    Optional<ExternalClientCredentials> security,
    Optional<CommandConfig> commandConfig,
    Optional<String> namespace) {

  private static final int DEFAULT_PARTITIONS = 3;
  private static final Duration DEFAULT_WARM_UP_TIMEOUT = Duration.ofMinutes(4);

  /** Returns a configuration that runs all Java clients at the default load. */
  public static AuditConfig of(String bootstrapServers) {
    return new AuditConfig(
        bootstrapServers,
        bootstrapServers,
        ClientSelection.JAVA,
        LoadProfile.DEFAULT,
        DEFAULT_PARTITIONS,
        DEFAULT_WARM_UP_TIMEOUT,
        Optional.empty(),
        Map.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Returns a copy that verifies topics through an address that bypasses the audited system. */
  public AuditConfig withDirectBootstrapServers(String addresses) {
    return copyWith(builder -> builder.directBootstrapServers = addresses);
  }

  public AuditConfig withClients(ClientSelection selection) {
    return copyWith(builder -> builder.clients = selection);
  }

  public AuditConfig withLoad(LoadProfile profile) {
    return copyWith(builder -> builder.load = profile);
  }

  public AuditConfig withPartitions(int count) {
    return copyWith(builder -> builder.partitions = count);
  }

  /**
   * Returns a copy that uses the external clients installed by {@code tools/audit/clients/setup}.
   */
  public AuditConfig withClientsDir(Path dir) {
    return copyWith(builder -> builder.clientsDir = Optional.of(dir));
  }

  /** Returns a copy with additional Java client properties. See {@link #directClientConfigs}. */
  public AuditConfig withClientConfigs(Map<String, String> configs) {
    return copyWith(builder -> builder.clientConfigs = Map.copyOf(configs));
  }

  /** Returns a copy in which all clients use the file's settings, on both addresses. */
  public AuditConfig withCommandConfig(CommandConfig file) {
    return copyWith(
        builder -> {
          builder.commandConfig = Optional.of(file);
          builder.clientConfigs = file.javaSettings();
          builder.security = file.externalCredentials();
        });
  }

  /** Returns the Java client properties for the direct address. */
  public Map<String, String> directClientConfigs() {
    boolean sameSettings =
        commandConfig.isPresent() || directBootstrapServers.equals(bootstrapServers);
    return sameSettings ? clientConfigs : Map.of();
  }

  /** Returns a copy whose external clients authenticate. */
  public AuditConfig withSecurity(ExternalClientCredentials clientSecurity) {
    return copyWith(builder -> builder.security = Optional.of(clientSecurity));
  }

  /**
   * Returns a copy with fixed resource names, so that audits of isolated tenants can use the same
   * ones.
   */
  public AuditConfig withNamespace(String name) {
    return copyWith(builder -> builder.namespace = Optional.of(name));
  }

  private AuditConfig copyWith(Consumer<Builder> change) {
    var builder = new Builder(this);
    change.accept(builder);
    return builder.build(this);
  }

  private static final class Builder {
    private String directBootstrapServers;
    private ClientSelection clients;
    private LoadProfile load;
    private int partitions;
    private Optional<Path> clientsDir;
    private Map<String, String> clientConfigs;
    private Optional<ExternalClientCredentials> security;
    private Optional<CommandConfig> commandConfig;
    private Optional<String> namespace;

    Builder(AuditConfig config) {
      directBootstrapServers = config.directBootstrapServers;
      clients = config.clients;
      load = config.load;
      partitions = config.partitions;
      clientsDir = config.clientsDir;
      clientConfigs = config.clientConfigs;
      security = config.security;
      commandConfig = config.commandConfig;
      namespace = config.namespace;
    }

    AuditConfig build(AuditConfig base) {
      return new AuditConfig(
          base.bootstrapServers,
          directBootstrapServers,
          clients,
          load,
          partitions,
          base.warmUpTimeout,
          clientsDir,
          clientConfigs,
          security,
          commandConfig,
          namespace);
    }
  }
}
