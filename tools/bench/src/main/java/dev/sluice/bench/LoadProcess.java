package dev.sluice.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.util.concurrent.TimeUnit;

/** The load generator's child process, which exits when its standard input closes. */
final class LoadProcess implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 768;
  private static final int END_LIMIT_SECONDS = 10;

  private final Process process;
  private final Writer requests;
  private final BufferedReader answers;

  private LoadProcess(Process process) {
    this.process = process;
    this.requests = process.outputWriter();
    this.answers = process.inputReader();
  }

  static LoadProcess start() throws IOException {
    var command = JavaCommand.of(LoadMain.class, "-Xmx" + HEAP_MEGABYTES + "m");
    return new LoadProcess(new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
  }

  long pid() {
    return process.pid();
  }

  /**
   * Executes a request and waits for the result.
   *
   * @throws IOException if the request fails or the process has exited
   */
  LoadResult ask(LoadRequest request) throws IOException {
    requests.write(request.line() + "\n");
    requests.flush();
    String answer = answers.readLine();
    if (answer == null || !answer.startsWith(LoadMain.DONE)) {
      throw new IOException(
          "Expected '%s' to be done, found: %s"
              .formatted(request.line(), answer == null ? "the clients have ended" : answer));
    }
    return LoadResult.parse(answer.substring(LoadMain.DONE.length()));
  }

  @Override
  public void close() {
    try {
      requests.close();
      if (!process.waitFor(END_LIMIT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      process.destroyForcibly();
      throw new UncheckedIOException(e);
    } catch (InterruptedException _) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
