package dev.sluice.bench.process;

import dev.sluice.bench.load.LoadMain;
import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.util.concurrent.TimeUnit;

/** The load generator's child process, which exits when its standard input closes. */
public final class LoadProcess implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 768;
  private static final int STOP_TIMEOUT_SECONDS = 10;

  private final Process process;
  private final Writer requests;
  private final BufferedReader responses;

  private LoadProcess(Process process) {
    this.process = process;
    this.requests = process.outputWriter();
    this.responses = process.inputReader();
  }

  public static LoadProcess start() throws IOException {
    var command = JavaCommand.of(LoadMain.class, "-Xmx" + HEAP_MEGABYTES + "m");
    return new LoadProcess(new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
  }

  public long pid() {
    return process.pid();
  }

  /**
   * Executes a request and waits for the result.
   *
   * @throws IOException if the request fails or the process has exited
   */
  public LoadResult execute(LoadRequest request) throws IOException {
    requests.write(request.toLine() + "\n");
    requests.flush();
    String response = responses.readLine();
    if (response == null || !response.startsWith(LoadMain.DONE)) {
      throw new IOException(
          "Load request '%s' failed: %s"
              .formatted(
                  request.toLine(), response == null ? "the load generator exited" : response));
    }
    return LoadResult.parse(response.substring(LoadMain.DONE.length()));
  }

  @Override
  public void close() {
    try {
      requests.close();
      if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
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
