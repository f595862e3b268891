// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.journal.RollStore;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.util.List;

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

    Platform createPlatform();

    /** Returns the nodes that are known without contacting Kafka. */
    List<RollNode> listKnownNodes() throws IOException, InterruptedException;
  }
}
