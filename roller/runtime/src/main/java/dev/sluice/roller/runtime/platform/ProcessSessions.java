// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the terminal's signals from the commands that the roller runs.
 *
 * <p>A terminal sends SIGINT and SIGHUP to the roller's whole process group. The roller then
 * finishes its batch, in which a killed start command or verify command would fail a healthy node.
 */
final class ProcessSessions {

  private static final Optional<String> SETSID =
      Stream.of("/usr/bin/setsid", "/bin/setsid")
          .filter(file -> Files.isExecutable(Path.of(file)))
          .findFirst();

  private ProcessSessions() {}

  /** Returns whether a detached command leads its own process group. It does not on macOS. */
  static boolean createsProcessGroup() {
    return SETSID.isPresent();
  }

  /** Wraps a command so that it runs in a new session or, on macOS, at least ignores SIGHUP. */
  static List<String> detach(List<String> command) {
    List<String> wrapped = new ArrayList<>();
    if (SETSID.isPresent()) {
      wrapped.add(SETSID.get());
    } else {
      wrapped.addAll(List.of("/bin/sh", "-c", "trap '' HUP; exec \"$@\"", "sh"));
    }
    wrapped.addAll(command);
    return wrapped;
  }
}
