// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Allocates unused ports. Thread-safe, and concurrent processes of one user get distinct ports.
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
   * An empty file that the user's processes share. A lock on the byte at a port's offset reserves
   * that port until the process exits, because the caller may bind it much later.
   */
  private static final FileChannel RESERVATIONS = openReservations();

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

  /** Reserves the ports if no process has reserved or bound any of them. */
  static synchronized boolean tryReserve(int first, int count) {
    try {
      FileLock reservation = RESERVATIONS.tryLock(first, count, false);
      if (reservation == null) {
        return false;
      }
      if (IntStream.range(first, first + count).allMatch(FreePorts::isFree)) {
        return true;
      }
      reservation.release();
      return false;
    } catch (OverlappingFileLockException _) {
      return false; // Reserved by this process.
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot reserve port " + first, e);
    }
  }

  /**
   * Binds without listening. A child process that starts at this moment briefly inherits the
   * socket, and a listening one would then keep the caller from binding the port.
   */
  private static boolean isFree(int port) {
    try (var socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(port));
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static FileChannel openReservations() {
    Path file =
        Path.of(
            System.getProperty("java.io.tmpdir"),
            "sluice-ports-" + System.getProperty("user.name") + ".lock");
    try {
      return FileChannel.open(
          file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot open " + file, e);
    }
  }
}
