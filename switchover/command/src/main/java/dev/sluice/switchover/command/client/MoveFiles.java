package dev.sluice.switchover.command.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * The files that the commands write next to their configuration file. Every {@code IOException} has
 * a message for the operator.
 */
public record MoveFiles(Path directory, String virtualCluster) {

  /**
   * Returns the file of a committed map. The name has the map's ID, so no other map is overwritten.
   */
  public Path mapFile(String mapId) {
    return resolve("%s-map-%s.json".formatted(virtualCluster, mapId));
  }

  /**
   * Returns the file from which an attempt's commit record can be restored. The file is written
   * before the commit, so it does not prove that the attempt was committed.
   */
  public Path attemptFile(String attempt) {
    return resolve("%s-attempt-%s.txt".formatted(virtualCluster, attempt));
  }

  private Path resolve(String name) {
    return directory.resolve(name).toAbsolutePath().normalize();
  }

  /** Fails unless files can be created, so that an attempt fails before it pauses the clients. */
  public void requireWritable() throws IOException {
    if (!Files.isWritable(directory.toAbsolutePath())) {
      throw new IOException(
          "Cannot write the map to %s. Run the command with a configuration file in a writable directory."
              .formatted(directory.toAbsolutePath()));
    }
  }

  /** Writes a file completely or not at all, and waits for the disk. */
  public static void write(Path path, String content) throws IOException {
    var temporary = path.resolveSibling(path.getFileName() + ".tmp");
    try {
      Files.writeString(
          temporary,
          content,
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.WRITE,
          StandardOpenOption.SYNC);
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new IOException("Cannot write the map to " + path + ": " + e, e);
    }
  }
}
