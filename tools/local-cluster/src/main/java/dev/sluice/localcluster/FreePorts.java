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

  private static final int LOWEST = 15_000;

  /** The default on Linux. The range starts higher on other systems. */
  private static final int AFTER_HIGHEST = 32_768;

  private static final int MOST_TRIES = 10_000;

  /**
   * An allocated port is never reused in this process, because the caller may not have bound it
   * yet.
   */
  private static final BitSet GIVEN = new BitSet();

  private FreePorts() {}

  /** Allocates one port. */
  public static int one() {
    return inARow(1);
  }

  /**
   * Allocates consecutive ports and returns the first.
   *
   * @throws IllegalStateException if no free range is found
   */
  public static int inARow(int count) {
    for (int tried = 0; tried < MOST_TRIES; tried++) {
      int first = ThreadLocalRandom.current().nextInt(LOWEST, AFTER_HIGHEST - count + 1);
      if (take(first, count)) {
        return first;
      }
    }
    throw new IllegalStateException(
        "Expected %d free ports in a row from %d to %d, found none in %d tries"
            .formatted(count, LOWEST, AFTER_HIGHEST - 1, MOST_TRIES));
  }

  private static boolean take(int first, int count) {
    synchronized (GIVEN) {
      int given = GIVEN.nextSetBit(first);
      if ((given >= 0 && given < first + count) || !areFree(first, count)) {
        return false;
      }
      GIVEN.set(first, first + count);
      return true;
    }
  }

  private static boolean areFree(int first, int count) {
    List<ServerSocket> held = new ArrayList<>();
    try {
      for (int port = first; port < first + count; port++) {
        held.add(new ServerSocket(port));
      }
      return true;
    } catch (IOException _) {
      return false;
    } finally {
      held.forEach(FreePorts::close);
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
