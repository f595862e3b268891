// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import java.io.IOException;
import java.util.Map;

/** The management API of a process, whose port and readiness must outlast a take-over. */
public interface ManagementEndpoint {

  /** Returns the bound port. */
  int port();

  /** Returns what {@code /readyz} reports. */
  Readiness readiness();

  /** Returns what {@code /readyz/NAME} reports. */
  Readiness readiness(String virtualCluster);

  /** Returns the CRLs that the API has applied, which the next process must not undo. */
  AppliedCrls appliedCrls();

  /**
   * Returns the digests of the parts of the running configuration, which the next process compares.
   */
  Map<String, String> runningDigests();

  /** Starts accepting on the socket that was received from the old process. */
  void startAccepting() throws IOException;

  /** Leaves the port to the other process. Blocks until all connections are closed. */
  void stopAccepting() throws InterruptedException;
}
