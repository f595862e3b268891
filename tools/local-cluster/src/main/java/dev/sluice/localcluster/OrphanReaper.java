// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs a shell that kills the remaining nodes when the supervisor exits for any reason. Nodes
 * normally exit on their own, but a paused node cannot.
 *
 * <p>Thread-safe.
 */
final class OrphanReaper implements AutoCloseable {

  private static final String SCRIPT =
      """
      trap '' INT HUP TERM
      folder=$1
      shift
      pids=" $* "
      while read -r op pid; do
        case $op in
          +) pids="$pids$pid " ;;
          -) pids="${pids%% $pid *} ${pids#* $pid }" ;;
        esac
      done
      for pid in $pids; do kill -KILL "$pid" 2>/dev/null; done
      for try in 1 2 3 4 5; do
        [ -n "$folder" ] && [ -e "$folder" ] || exit 0
        rm -rf -- "$folder" 2>/dev/null || sleep 1
      done
      """;

  /** Limits how often a killed shell is replaced. */
  private static final int MAX_SHELL_STARTS = 10;

  private final String dirToDelete;
  private final Set<Long> watchedPids = new TreeSet<>();
  private @Nullable Process shell;
  private int shellStarts;
  private boolean closed;

  /**
   * Starts the shell.
   *
   * @param dirToDelete a directory to delete when the supervisor exits, or an empty string
   */
  OrphanReaper(String dirToDelete) throws IOException {
    this.dirToDelete = dirToDelete;
    startShell();
  }

  synchronized void watch(long pid) {
    if (watchedPids.add(pid)) {
      send("+ " + pid);
    }
  }

  synchronized void unwatch(long pid) {
    if (watchedPids.remove(pid)) {
      send("- " + pid);
    }
  }

  /** Makes the shell kill the watched processes, delete the directory and exit. */
  @Override
  public synchronized void close() throws IOException {
    closed = true;
    if (shell != null) {
      shell.getOutputStream().close();
    }
  }

  private synchronized void startShell() throws IOException {
    if (closed || shellStarts == MAX_SHELL_STARTS) {
      return;
    }
    shellStarts++;
    var command =
        new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "sluice-orphan-reaper", dirToDelete));
    // Pass the PIDs as arguments, because the supervisor could be killed before it writes them.
    watchedPids.forEach(pid -> command.add(Long.toString(pid)));
    shell =
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    var _ = shell.onExit().thenRun(this::restartShell);
  }

  private void restartShell() {
    try {
      startShell();
    } catch (IOException e) {
      System.err.println("Failed to restart the orphan reaper: " + e.getMessage());
    }
  }

  private void send(String line) {
    if (shell == null) {
      return;
    }
    try {
      OutputStream out = shell.getOutputStream();
      out.write((line + "\n").getBytes(StandardCharsets.US_ASCII));
      out.flush();
    } catch (IOException _) {
      // The shell has exited. Its replacement receives all PIDs.
    }
  }
}
