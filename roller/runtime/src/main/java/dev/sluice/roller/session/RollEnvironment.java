package dev.sluice.roller.session;

import dev.sluice.roller.RollStore;
import dev.sluice.roller.cluster.ColdStart;
import dev.sluice.roller.cluster.RollRunner;
import dev.sluice.roller.cluster.client.AdminClients;
import java.io.IOException;
import java.util.function.IntPredicate;

/** Creates the clients and the platform that the operator has configured. */
public interface RollEnvironment {
  SessionConfig config();

  /**
   * Creates the Admin clients without waiting for a connection.
   *
   * @throws IOException with a user-facing message if the settings are unusable
   */
  AdminClients openAdminClients(String bootstrapServers) throws IOException, InterruptedException;

  /** Connects to the platform, which needs no response from Kafka. The caller must close it. */
  PlatformConnection openPlatform();

  /** Owns the clients of a platform. */
  interface PlatformConnection extends AutoCloseable {
    Components forCluster(String clusterId);

    @Override
    void close();
  }

  /** Creates the parts of a roller that depend on the platform, for one cluster. */
  interface Components {
    RollStore createStore();

    RollRunner createRunner(AdminClients adminClients) throws IOException, InterruptedException;

    /** Determines the nodes to start without contacting Kafka. */
    ColdStart planColdStart(IntPredicate selected) throws IOException, InterruptedException;
  }
}
