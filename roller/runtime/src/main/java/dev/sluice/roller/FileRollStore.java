package dev.sluice.roller;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.planner.history.ManagedConfigs;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Keeps the lock and the journal in local files, so it excludes only rollers on this host. */
public final class FileRollStore implements RollStore {

  private final String clusterId;
  private final Path clusterDir;
  private final Path journalFile;

  /** Creates a store in the subdirectory of {@code stateDir} that is named after the cluster. */
  public FileRollStore(Path stateDir, String clusterId) {
    this.clusterId = clusterId;
    this.clusterDir = stateDir.resolve(clusterId);
    this.journalFile = clusterDir.resolve("journal.jsonl");
  }

  /** Returns the sorted IDs of the clusters that have a journal in {@code stateDir}. */
  public static List<String> listClusterIds(Path stateDir) throws IOException {
    if (!Files.isDirectory(stateDir)) {
      return List.of();
    }
    try (var dirs = Files.list(stateDir)) {
      return dirs.map(dir -> dir.getFileName().toString())
          .filter(id -> Files.exists(new FileRollStore(stateDir, id).journalFile))
          .sorted()
          .toList();
    }
  }

  @Override
  public Closeable lock(Consumer<String> onLost) throws IOException {
    var hostLock = RollFileLock.acquireHostWide(clusterId);
    try {
      var directoryLock = RollFileLock.acquire(clusterDir);
      return () -> {
        try (hostLock) {
          directoryLock.close();
        }
      };
    } catch (IOException | RuntimeException e) {
      hostLock.close();
      throw e;
    }
  }

  @Override
  public RollJournal openJournal() throws IOException {
    return FileJournal.open(journalFile);
  }

  @Override
  public void readJournal(Consumer<JsonNode> consumer) throws IOException {
    FileJournal.readEntries(journalFile, consumer);
  }

  @Override
  public ManagedConfigs readManagedConfigs() throws IOException {
    return FileJournal.readManagedConfigs(journalFile);
  }
}
