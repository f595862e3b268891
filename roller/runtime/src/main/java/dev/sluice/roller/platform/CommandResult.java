package dev.sluice.roller.platform;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The result of running a command.
 *
 * @param output standard output and standard error, truncated to {@link #OUTPUT_MAX_BYTES}
 */
record CommandResult(int exitStatus, String output) {

  static final int OUTPUT_MAX_BYTES = 64 << 10;

  private static final Duration REST_OF_OUTPUT = Duration.ofSeconds(1);
  private static final int SAID_MAX_CHARACTERS = 300;

  /**
   * Runs a command to completion.
   *
   * @param limit the time after which the process and its descendants are killed
   * @throws IOException if the command cannot be started or times out
   */
  static CommandResult of(List<String> command, Duration limit)
      throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      process.getOutputStream().close();
      ByteArrayOutputStream output = new ByteArrayOutputStream();
      Thread reading = Thread.ofVirtual().start(() -> read(process.getInputStream(), output));
      if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IOException(said(command) + " did not end within " + limit);
      }
      // A background process, such as the restarted node, may keep the pipe open indefinitely.
      boolean _ = reading.join(REST_OF_OUTPUT);
      return new CommandResult(process.exitValue(), output.toString(StandardCharsets.UTF_8));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Returns the output, or throws if the exit code is nonzero. */
  String checked(List<String> command) throws IOException {
    if (exitStatus != 0) {
      throw new IOException(
          said(command)
              + " ended with status "
              + exitStatus
              + ": "
              + output
                  .strip()
                  .substring(0, Math.min(SAID_MAX_CHARACTERS, output.strip().length())));
    }
    return output;
  }

  private static void read(InputStream in, ByteArrayOutputStream output) {
    byte[] some = new byte[4 << 10];
    try (in) {
      for (int read = in.read(some); read >= 0; read = in.read(some)) {
        output.write(some, 0, Math.min(read, OUTPUT_MAX_BYTES - output.size()));
      }
    } catch (IOException _) {
      // Keep the partial output; the exit code determines success.
    }
  }

  private static String said(List<String> command) {
    return "'" + String.join(" ", command) + "'";
  }
}
