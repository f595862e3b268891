package dev.sluice.proxy;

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
final class ProcNetTcpReader {

  private static final Path PROC = Path.of("/proc");
  private static final String LISTENING = "0A";
  private static final int LOCAL_ADDRESS = 1;
  private static final int STATE = 3;
  private static final int INODE = 9;
  private static final int HEXADECIMAL = 16;

  /** Keyed by the descriptor's link target, {@code socket:[inode]}. */
  private final Map<String, Integer> sockets = new HashMap<>();

  private final SortedMap<Integer, String> found = new TreeMap<>();
  private final long end;

  private ProcNetTcpReader(Duration limit) {
    this.end = System.nanoTime() + limit.toNanos();
  }

  /** Returns a description of the owning process for each port found within the timeout. */
  static SortedMap<Integer, String> of(Collection<Integer> ports, Duration limit) {
    var look = new ProcNetTcpReader(limit);
    try {
      look.findSockets(PROC.resolve("net/tcp"), ports);
      look.findSockets(PROC.resolve("net/tcp6"), ports);
      look.findProcesses();
    } catch (IOException | RuntimeException _) {
      // Best effort: return the owners found so far.
    }
    return look.found;
  }

  private void findSockets(Path table, Collection<Integer> ports) throws IOException {
    for (var line : Files.readAllLines(table)) {
      var fields = line.strip().split("\\s+", -1);
      if (fields.length > INODE && fields[STATE].equals(LISTENING)) {
        var address = fields[LOCAL_ADDRESS];
        int port = Integer.parseInt(address.substring(address.indexOf(':') + 1), HEXADECIMAL);
        if (ports.contains(port)) {
          sockets.put("socket:[" + fields[INODE] + "]", port);
        }
      }
    }
  }

  private void findProcesses() throws IOException {
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (var process : processes) {
        if (sockets.isEmpty() || System.nanoTime() - end > 0) {
          return;
        }
        findSocketsOf(process);
      }
    }
  }

  private void findSocketsOf(Path process) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fd"))) {
      for (var file : files) {
        var port = port(file);
        if (port.isPresent()) {
          var name = Files.readString(process.resolve("comm")).strip();
          found.put(port.get(), "process " + process.getFileName() + " (" + name + ")");
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The process has exited or belongs to another user.
    }
  }

  /**
   * Returns the port of a descriptor if it is being searched for, and removes it from the search.
   */
  private Optional<Integer> port(Path file) {
    @Nullable Integer port;
    try {
      port = sockets.remove(Files.readSymbolicLink(file).toString());
    } catch (IOException _) {
      return Optional.empty(); // Closed meanwhile.
    }
    return Optional.ofNullable(port);
  }
}
