// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.lock.RollFileLock;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/** Keeps the journal in a directory, with a lock that excludes only the rollers which share it. */
public final class FileRollStore implements RollStore {

  private final Path clusterDir;
  private final Path journalFile;

  /** Creates a store in the subdirectory of {@code stateDir} that is named after the cluster. */
  public FileRollStore(Path stateDir, String clusterId) {

    this.clusterDir = stateDir.resolve(clusterId);
    this.journalFile = clusterDir.resolve("journal.jsonl");
  }

  /**
   * Returns the sorted IDs of the clusters that have a journal in {@code stateDir}.
   *
   * @throws IOException if the directory exists, but cannot be listed
   */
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
    return RollFileLock.acquire(clusterDir);
  }

  @Override
  public String kafkaLockOwner() throws IOException {
    Path file = clusterDir.resolve("owner-id");
    if (!Files.exists(file)) {
      Files.writeString(file, UUID.randomUUID().toString());
    }
    // The ID includes the path, so that rollers in two copies of the directory exclude each other.
    UUID id =
        UUID.nameUUIDFromBytes(
            (Files.readString(file) + clusterDir.toRealPath()).getBytes(StandardCharsets.UTF_8));
    return "%s@%s/%s"
        .formatted(System.getProperty("user.name"), hostName(), id.toString().substring(0, 8));
  }

  @Override
  public String describeJournal() {
    return "the state directory %s of the user %s on %s"
        .formatted(
            clusterDir.toAbsolutePath().getParent(), System.getProperty("user.name"), hostName());
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException _) {
      return System.getenv().getOrDefault("HOSTNAME", "unknown");
    }
  }

  @Override
  public RollJournal openJournal() throws IOException {
    return FileJournal.open(journalFile);
  }

  @Override
  public void readJournal(Consumer<JournalEntry> consumer) throws IOException {
    FileJournal.readEntries(journalFile, consumer);
  }

  @Override
  public ManagedConfigs readManagedConfigs() throws IOException {
    return FileJournal.readManagedConfigs(journalFile);
  }
}
