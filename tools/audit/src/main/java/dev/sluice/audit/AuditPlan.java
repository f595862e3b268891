package dev.sluice.audit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The immutable configuration of an audit.
 *
 * @param bootstrapServers the address used by the audited clients
 * @param witnessServers the address used to create and verify topics, which may bypass the proxy
 * @param clients the clients to run
 * @param load the load of each producer
 * @param partitions the number of partitions per topic
 * @param warmLimit the maximum duration of the warm-up
 * @param programs the directory in which the external clients are installed
 * @param settings additional Java client properties, such as TLS settings
 * @param security the credentials of external clients, or empty for plaintext
 * @param names the infix of topic, group and transactional IDs, or empty for a random one
 */
public record AuditPlan(
    String bootstrapServers,
    String witnessServers,
    ClientSelection clients,
    LoadProfile load,
    int partitions,
    Duration warmLimit,
    Optional<Path> programs,
    Map<String, String> settings,
    Optional<ClientSecurity> security,
    Optional<String> names) {

  private static final int PARTITIONS = 3;
  private static final Duration WARM_LIMIT = Duration.ofMinutes(4);

  /** Returns a configuration that runs all Java clients at the default load. */
  public static AuditPlan of(String bootstrapServers) {
    return new AuditPlan(
        bootstrapServers,
        bootstrapServers,
        ClientSelection.JAVA,
        LoadProfile.DEFAULT,
        PARTITIONS,
        WARM_LIMIT,
        Optional.empty(),
        Map.of(),
        Optional.empty(),
        Optional.empty());
  }

  /** Returns a copy that verifies topics through an address that bypasses the audited system. */
  public AuditPlan withWitness(String servers) {
    return changed(draft -> draft.witnessServers = servers);
  }

  public AuditPlan withClients(ClientSelection selection) {
    return changed(draft -> draft.clients = selection);
  }

  public AuditPlan withLoad(LoadProfile other) {
    return changed(draft -> draft.load = other);
  }

  public AuditPlan withPartitions(int count) {
    return changed(draft -> draft.partitions = count);
  }

  /**
   * Returns a copy that uses the external clients installed by {@code tools/audit/clients/setup}.
   */
  public AuditPlan withPrograms(Path folder) {
    return changed(draft -> draft.programs = Optional.of(folder));
  }

  /** Returns a copy with additional Java client properties. The verifier does not use them. */
  public AuditPlan withSettings(Map<String, String> ofClients) {
    return changed(draft -> draft.settings = Map.copyOf(ofClients));
  }

  /** Returns a copy whose external clients authenticate. */
  public AuditPlan withSecurity(ClientSecurity ofPrograms) {
    return changed(draft -> draft.security = Optional.of(ofPrograms));
  }

  /**
   * Returns a copy with fixed resource names, so that audits of isolated tenants can use the same
   * ones.
   */
  public AuditPlan withNames(String part) {
    return changed(draft -> draft.names = Optional.of(part));
  }

  private AuditPlan changed(Consumer<Draft> change) {
    var draft = new Draft(this);
    change.accept(draft);
    return draft.plan(this);
  }

  private static final class Draft {
    private String witnessServers;
    private ClientSelection clients;
    private LoadProfile load;
    private int partitions;
    private Optional<Path> programs;
    private Map<String, String> settings;
    private Optional<ClientSecurity> security;
    private Optional<String> names;

    Draft(AuditPlan plan) {
      witnessServers = plan.witnessServers;
      clients = plan.clients;
      load = plan.load;
      partitions = plan.partitions;
      programs = plan.programs;
      settings = plan.settings;
      security = plan.security;
      names = plan.names;
    }

    AuditPlan plan(AuditPlan before) {
      return new AuditPlan(
          before.bootstrapServers,
          witnessServers,
          clients,
          load,
          partitions,
          before.warmLimit,
          programs,
          settings,
          security,
          names);
    }
  }
}
