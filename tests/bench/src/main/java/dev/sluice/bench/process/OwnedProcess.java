// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A child process that stops when this JVM exits for any reason. A wrapper shell kills it when a
 * pipe from this JVM closes. The wrapper ignores Ctrl-C, leaving it to this JVM.
 */
public final class OwnedProcess implements AutoCloseable {

  /** {@code $0} is the file for the program's output. */
  private static final String WRAPPER_SCRIPT =
      """
      trap '' INT HUP
      exec 2>/dev/null
      "$@" >"$0" 2>&1 &
      program=$!
      echo $program
      while read -r _; do :; done
      kill $program 2>/dev/null
      wait $program
      """;

  private static final int STOP_TIMEOUT_SECONDS = 15;
  private static final int LOG_TAIL_LINES = 20;

  private final Process shell;
  private final ProcessHandle program;
  private final Path output;

  private OwnedProcess(Process shell, ProcessHandle program, Path output) {
    this.shell = shell;
    this.program = program;
    this.output = output;
  }

  /**
   * Starts a program.
   *
   * @param output the file for standard output and standard error
   */
  public static OwnedProcess start(List<String> program, Path output) throws IOException {
    var command = new ArrayList<>(List.of("/bin/sh", "-c", WRAPPER_SCRIPT, output.toString()));
    command.addAll(program);
    Process shell = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    String pid = shell.inputReader().readLine();
    var handle = pid == null ? null : ProcessHandle.of(Long.parseLong(pid.strip())).orElse(null);
    if (handle == null) {
      shell.getOutputStream().close();
      throw new IOException("%s exited during startup: %s".formatted(program, logTail(output)));
    }
    return new OwnedProcess(shell, handle, output);
  }

  boolean isAlive() {
    return program.isAlive();
  }

  long pid() {
    return program.pid();
  }

  String logTail() {
    return logTail(output);
  }

  private static String logTail(Path output) {
    try {
      List<String> lines = Files.readAllLines(output);
      return String.join(
          "\n", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "(cannot read the process output: " + e + ")";
    }
  }

  /** Stops the process, and kills it if it does not exit in time. */
  @Override
  public void close() {
    try {
      shell.getOutputStream().close();
      if (!shell.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        program.destroyForcibly();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException _) {
      program.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
