package dev.sluice.proxy;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/** Allocates free ports below the ephemeral range. No port is returned twice. */
public final class FreePorts {

  private static final int MIN_PORT = 15_000;
  private static final int EPHEMERAL_RANGE_START = 32_768;
  private static final BitSet ALLOCATED = new BitSet();

  private FreePorts() {}

  /** Allocates consecutive ports and returns the first. */
  public static int consecutive(int count) {
    for (int attempt = 0; attempt < 10_000; attempt++) {
      int first = ThreadLocalRandom.current().nextInt(MIN_PORT, EPHEMERAL_RANGE_START - count + 1);
      if (tryAllocate(first, count)) {
        return first;
      }
    }
    throw new IllegalStateException("expected " + count + " free ports in a row, found none");
  }

  private static boolean tryAllocate(int first, int count) {
    synchronized (ALLOCATED) {
      int nextAllocated = ALLOCATED.nextSetBit(first);
      if ((nextAllocated >= 0 && nextAllocated < first + count) || !areFree(first, count)) {
        return false;
      }
      ALLOCATED.set(first, first + count);
      return true;
    }
  }

  private static boolean areFree(int first, int count) {
    var sockets = new ArrayList<ServerSocket>();
    try {
      for (int port = first; port < first + count; port++) {
        sockets.add(new ServerSocket(port));
      }
      return true;
    } catch (IOException _) {
      return false;
    } finally {
      sockets.forEach(ProxyFixture::releasePort);
    }
  }
}
