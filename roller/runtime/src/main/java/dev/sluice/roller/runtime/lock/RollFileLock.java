// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * A file lock that excludes other rollers from a state directory. The operating system releases it
 * when the process exits.
 */
public final class RollFileLock implements Closeable {

  private static final int MAX_OWNER_BYTES = 256;

  private final FileChannel channel;

  private RollFileLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Acquires the lock without waiting.
   *
   * @param dir the cluster's state directory, created if missing
   * @throws LockHeldException if another roller holds the lock
   */
  public static RollFileLock acquire(Path dir) throws IOException {
    try {
      Files.createDirectories(dir);
    } catch (IOException e) {
      throw new IOException(
          "Cannot create the state directory " + dir + ". Set --state-dir to a writable directory.",
          e);
    }
    return acquire(
        FileChannel.open(
            dir.resolve("lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE));
  }

  private static RollFileLock acquire(FileChannel channel) throws IOException {
    try {
      Optional<FileLock> lock = tryLock(channel);
      if (lock.isEmpty()) {
        String owner = readOwner(channel);
        channel.close();
        throw new LockHeldException(owner);
      }
      String identity = "process " + ProcessHandle.current().pid();
      channel.truncate(0);
      channel.write(ByteBuffer.wrap(identity.getBytes(StandardCharsets.UTF_8)), 0);
      return new RollFileLock(channel);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static Optional<FileLock> tryLock(FileChannel channel) throws IOException {
    try {
      return Optional.ofNullable(channel.tryLock());
    } catch (OverlappingFileLockException _) {
      return Optional.empty(); // Already held within this JVM.
    }
  }

  private static String readOwner(FileChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_OWNER_BYTES);
    channel.read(bytes, 0);
    return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
  }
}
