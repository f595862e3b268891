package dev.sluice.roller;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * A file lock that excludes other rollers on this host from a Kafka cluster. The operating system
 * releases it when the process exits.
 */
public final class RollFileLock implements Closeable {

  private static final int MAX_OWNER_BYTES = 256;

  /** Rollers may run as different users. */
  private static final Set<PosixFilePermission> WORLD_WRITABLE =
      PosixFilePermissions.fromString("rw-rw-rw-");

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

  /**
   * Acquires a lock in the temporary directory, which also excludes rollers that use a different
   * state directory.
   */
  public static RollFileLock acquireHostWide(String clusterId) throws IOException {
    Path file = Path.of(System.getProperty("java.io.tmpdir"), "sluice-roll-" + clusterId + ".lock");
    try {
      return acquire(openOrCreate(file));
    } catch (AccessDeniedException e) {
      throw new IOException(
          "Permission denied for lock file %s, which another user created. Remove it if no roll of this cluster is running."
              .formatted(file),
          e);
    }
  }

  /**
   * Creates and opens the file separately, because the kernel may reject {@code O_CREAT} on another
   * user's file.
   */
  private static FileChannel openOrCreate(Path file) throws IOException {
    try {
      Files.createFile(file);
      Files.setPosixFilePermissions(file, WORLD_WRITABLE);
    } catch (FileAlreadyExistsException _) {
      // Created by an earlier or concurrent roll.
    }
    return FileChannel.open(
        file, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
  }

  private static RollFileLock acquire(FileChannel channel) throws IOException {
    try {
      Optional<FileLock> lock = tryLock(channel);
      if (lock.isEmpty()) {
        String owner = readOwner(channel);
        channel.close();
        throw new LockHeldException(
            "Another roller ("
                + owner
                + ") holds the lock for this cluster. Wait for it to finish, or stop it.");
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

  /** Thrown when another roller holds the lock. */
  public static final class LockHeldException extends IOException {
    private static final long serialVersionUID = 1L;

    LockHeldException(String message) {
      super(message);
    }
  }
}
