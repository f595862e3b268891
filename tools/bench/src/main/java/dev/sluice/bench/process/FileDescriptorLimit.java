package dev.sluice.bench.process;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Caps connection counts to the file descriptor limit. A proxied connection uses two descriptors.
 */
public final class FileDescriptorLimit {

  private static final int RESERVED_DESCRIPTORS = 400;

  private FileDescriptorLimit() {}

  /** Applies this JVM's limit, which equals the hard limit. */
  public static int capConnections(int requested) {
    var system = ManagementFactory.getOperatingSystemMXBean();
    return system instanceof UnixOperatingSystemMXBean unix
        ? capConnections(requested, unix.getMaxFileDescriptorCount())
        : requested;
  }

  public static int capConnections(int requested, long limit) {
    return (int) Math.max(1, Math.min(requested, (limit - RESERVED_DESCRIPTORS) / 2));
  }
}
