// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.lock.RollFileLock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;
import org.apache.commons.io.input.BoundedInputStream;

/**
 * Stores the journal in a JSON Lines file. A partial last line left by a crash is truncated on
 * open.
 *
 * <p>Not thread-safe; use only while holding the cluster's {@link RollFileLock}.
 */
public final class FileJournal implements RollJournal {

  /** A larger journal is rotated when the next roll starts. One old file is kept. */
  public static final long MAX_BYTES = 64L << 20;

  private final JournalReplay replay = new JournalReplay();
  private final Path file;
  private FileChannel channel;
  private ManagedConfigs managedConfigs;

  private FileJournal(Path file) throws IOException {
    this.file = file;
    // Read first, so that a journal that this build cannot use stays as it is.
    readEntries(file, replay);
    managedConfigs = readManagedConfigs(file);
    channel = openChannel();
    channel.truncate(endOfLastCompleteLine(file));
    channel.position(channel.size());
  }

  /**
   * Opens a journal, creating the file and its directory if necessary.
   *
   * @throws IOException if the file cannot be read or written, or its unfinished roll is damaged or
   *     newer
   */
  public static FileJournal open(Path file) throws IOException {
    Path dir = file.toAbsolutePath().getParent();
    if (dir != null) {
      Files.createDirectories(dir);
    }
    return new FileJournal(file);
  }

  /**
   * Reads all entries, oldest first, skipping a partial last line that may still be being written.
   *
   * @throws IOException if the journal cannot be read, or its unfinished roll is damaged or newer
   */
  public static void readEntries(Path file, Consumer<JournalEntry> consumer) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    var source = BoundedInputStream.builder().setPath(file);
    try (var in = source.setMaxCount(endOfLastCompleteLine(file)).get()) {
      var lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).lines();
      JournalReader.read(lines, consumer, "move " + file + " away");
    }
  }

  @Override
  public JournalReplay replay() {
    return replay;
  }

  /**
   * Reads the managed configs that are stored next to a journal. Requires no lock.
   *
   * @throws IOException if the file exists, but cannot be read or parsed
   */
  public static ManagedConfigs readManagedConfigs(Path journal) throws IOException {
    Path path = journal.resolveSibling(JournalCodec.MANAGED_CONFIGS_FILE);
    return Files.exists(path)
        ? JournalCodec.decodeManagedConfigs(Files.readString(path))
        : ManagedConfigs.NONE;
  }

  @Override
  public ManagedConfigs managedConfigs() {
    return managedConfigs;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs configs) {
    Path path = file.resolveSibling(JournalCodec.MANAGED_CONFIGS_FILE);
    Path temporary = file.resolveSibling(JournalCodec.MANAGED_CONFIGS_FILE + ".tmp");
    try {
      Files.writeString(
          temporary,
          JournalCodec.encode(configs),
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to write " + path, e);
    }
    managedConfigs = configs;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  @Override
  public void append(JournalEntry entry) {
    if (entry instanceof JournalEntry.Request) {
      maybeRotate();
    }
    try {
      byte[] bytes = (JournalCodec.encode(entry) + "\n").getBytes(StandardCharsets.UTF_8);
      ByteBuffer buffer = ByteBuffer.wrap(bytes);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      channel.force(true);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to write journal " + file + "; the roll cannot continue without it", e);
    }
    replay.accept(entry);
  }

  private void maybeRotate() {
    try {
      if (channel.size() > MAX_BYTES) {
        channel.close();
        Files.move(
            file,
            file.resolveSibling(file.getFileName() + ".1"),
            StandardCopyOption.REPLACE_EXISTING);
        channel = openChannel();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to rotate journal " + file, e);
    }
  }

  private FileChannel openChannel() throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private static long endOfLastCompleteLine(Path file) throws IOException {
    try (RandomAccessFile input = new RandomAccessFile(file.toFile(), "r")) {
      for (long end = input.length(); end > 0; end--) {
        input.seek(end - 1);
        if (input.read() == '\n') {
          return end;
        }
      }
      return 0;
    }
  }
}
