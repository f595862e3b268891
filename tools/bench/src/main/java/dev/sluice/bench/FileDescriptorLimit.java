package dev.sluice.bench;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Caps connection counts to the file descriptor limit. A proxied connection uses two descriptors.
 */
final class FileDescriptorLimit {

  private static final int SPARE = 400;

  private FileDescriptorLimit() {}

  /** Applies this JVM's limit, which equals the hard limit. */
  static int connections(int wanted) {
    var system = ManagementFactory.getOperatingSystemMXBean();
    return system instanceof UnixOperatingSystemMXBean unix
        ? connections(wanted, unix.getMaxFileDescriptorCount())
        : wanted;
  }

  static int connections(int wanted, long limit) {
    return (int) Math.max(1, Math.min(wanted, (limit - SPARE) / 2));
  }
}
