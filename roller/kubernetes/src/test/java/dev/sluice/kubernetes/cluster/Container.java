package dev.sluice.kubernetes.cluster;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.OptionalInt;

/** The process that runs for a pod. Implementations must be thread-safe. */
public interface Container {

  /** Returns the exit code, or empty while the process is running. */
  OptionalInt exitCode();

  /** Sends SIGTERM, then SIGKILL after the grace period, and waits for the process to exit. */
  void stop(Duration gracePeriod);

  /** Returns the standard output and error so far. */
  String output();

  /** Returns the address on this machine at which the process serves a container port. */
  default InetSocketAddress address(String podIp, int port) {
    return new InetSocketAddress(podIp, port);
  }
}
