package dev.sluice.localcluster;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates unused ports. Thread-safe.
 *
 * <p>The ports are below the ephemeral range. While a node restarts, a reconnecting client could
 * otherwise be assigned the node's port, or even connect to itself.
 */
public final class FreePorts {

  private static final int MIN_PORT = 15_000;

  /** The default on Linux. The range starts higher on other systems. */
  private static final int EPHEMERAL_RANGE_START = 32_768;

  /** The number of ports from which a range counts as large. */
  private static final int LARGE_RANGE = 64;

  /**
   * The exclusive upper bound for ranges of fewer than {@link #LARGE_RANGE} ports. Small ranges are
   * placed at random, so without this bound they would leave no gap for a large range.
   */
  private static final int SMALL_RANGES_END = 29_000;

  private static final int MAX_ATTEMPTS = 10_000;

  /**
   * An allocated port is never reused in this process, because the caller may not have bound it
   * yet.
   */
  private static final BitSet RESERVED = new BitSet();

  private FreePorts() {}

  /** Allocates one port. */
  public static int allocate() {
    return allocateRange(1);
  }

  /**
   * Allocates consecutive ports and returns the first.
   *
   * @throws IllegalStateException if no free range is found
   */
  public static int allocateRange(int count) {
    int end = count < LARGE_RANGE ? SMALL_RANGES_END : EPHEMERAL_RANGE_START;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      int first = ThreadLocalRandom.current().nextInt(MIN_PORT, end - count + 1);
      if (tryReserve(first, count)) {
        return first;
      }
    }
    throw new IllegalStateException(
        "Cannot find %d consecutive free ports between %d and %d after %d attempts"
            .formatted(count, MIN_PORT, end - 1, MAX_ATTEMPTS));
  }

  private static boolean tryReserve(int first, int count) {
    synchronized (RESERVED) {
      int nextReserved = RESERVED.nextSetBit(first);
      if ((nextReserved >= 0 && nextReserved < first + count) || !areFree(first, count)) {
        return false;
      }
      RESERVED.set(first, first + count);
      return true;
    }
  }

  private static boolean areFree(int first, int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int port = first; port < first + count; port++) {
        sockets.add(new ServerSocket(port));
      }
      return true;
    } catch (IOException _) {
      return false;
    } finally {
      sockets.forEach(FreePorts::close);
    }
  }

  private static void close(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
