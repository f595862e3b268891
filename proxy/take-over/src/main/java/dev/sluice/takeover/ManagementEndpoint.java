package dev.sluice.takeover;

import dev.sluice.lifecycle.Readiness;
import java.io.IOException;

/** The management API of a process, whose port and readiness must outlast a take-over. */
public interface ManagementEndpoint {

  /** Returns the bound port. */
  int port();

  /** Returns what {@code /readyz} reports. */
  Readiness readiness();

  /** Returns what {@code /readyz/NAME} reports. */
  Readiness readiness(String virtualCluster);

  /** Starts accepting on the socket that was received from the old process. */
  void startAccepting() throws IOException;

  /** Leaves the port to the other process. Blocks until all connections are closed. */
  void stopAccepting() throws InterruptedException;
}
