// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;

/** A child process whose output goes to a file. Closing kills the process. */
public final class Command implements AutoCloseable {

  private final List<String> command;
  private final Process process;
  private final Path outputFile;

  Command(ProcessBuilder builder, Path outputFile) {
    this.command = builder.command();
    this.outputFile = outputFile;
    try {
      this.process = builder.redirectErrorStream(true).redirectOutput(outputFile.toFile()).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String output() {
    try {
      return new String(Files.readAllBytes(outputFile), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public OptionalInt exitCode() {
    return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
  }

  /** Returns the exit status, or fails the test if the process does not exit in time. */
  public int awaitExit(Duration timeout) {
    if (!exitsWithin(timeout)) {
      throw new AssertionError(command + " timed out. Output:\n" + output());
    }
    return process.exitValue();
  }

  private boolean exitsWithin(Duration timeout) {
    try {
      return process.waitFor(timeout);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
