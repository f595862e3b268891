package dev.sluice.proxy.listener;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the processes that listen on given ports by reading Linux's {@code /proc}. All ports share
 * one scan, because it visits the file descriptors of every accessible process. Blocking.
 */
final class ListeningProcessFinder {

  private static final Path PROC = Path.of("/proc");
  private static final String TCP_LISTEN = "0A";
  private static final int LOCAL_ADDRESS_COLUMN = 1;
  private static final int STATE_COLUMN = 3;
  private static final int INODE_COLUMN = 9;
  private static final int HEX_RADIX = 16;

  /** Keyed by the descriptor's link target, {@code socket:[inode]}. */
  private final Map<String, Integer> portsBySocket = new HashMap<>();

  private final SortedMap<Integer, String> owners = new TreeMap<>();
  private final long deadlineNanos;

  private ListeningProcessFinder(Duration timeout) {
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  /** Returns a description of the owning process for each port found within the timeout. */
  static SortedMap<Integer, String> findOwners(Collection<Integer> ports, Duration timeout) {
    var reader = new ListeningProcessFinder(timeout);
    try {
      reader.findSockets(PROC.resolve("net/tcp"), ports);
      reader.findSockets(PROC.resolve("net/tcp6"), ports);
      reader.findProcesses();
    } catch (IOException | RuntimeException _) {
      // Best effort: return the owners found so far.
    }
    return reader.owners;
  }

  private void findSockets(Path table, Collection<Integer> ports) throws IOException {
    for (var line : Files.readAllLines(table)) {
      var fields = line.strip().split("\\s+", -1);
      if (fields.length > INODE_COLUMN && fields[STATE_COLUMN].equals(TCP_LISTEN)) {
        var address = fields[LOCAL_ADDRESS_COLUMN];
        int port = Integer.parseInt(address.substring(address.indexOf(':') + 1), HEX_RADIX);
        if (ports.contains(port)) {
          portsBySocket.put("socket:[" + fields[INODE_COLUMN] + "]", port);
        }
      }
    }
  }

  private void findProcesses() throws IOException {
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (var process : processes) {
        if (portsBySocket.isEmpty() || System.nanoTime() - deadlineNanos > 0) {
          return;
        }
        findSocketsOf(process);
      }
    }
  }

  private void findSocketsOf(Path process) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fd"))) {
      for (var file : files) {
        var port = takePort(file);
        if (port.isPresent()) {
          var name = Files.readString(process.resolve("comm")).strip();
          owners.put(port.get(), "process " + process.getFileName() + " (" + name + ")");
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The process has exited or belongs to another user.
    }
  }

  /**
   * Returns the port of a descriptor if it is being searched for, and removes it from the search.
   */
  private Optional<Integer> takePort(Path file) {
    @Nullable Integer port;
    try {
      port = portsBySocket.remove(Files.readSymbolicLink(file).toString());
    } catch (IOException _) {
      return Optional.empty(); // Closed meanwhile.
    }
    return Optional.ofNullable(port);
  }
}
