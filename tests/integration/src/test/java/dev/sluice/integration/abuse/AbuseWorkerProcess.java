package dev.sluice.integration.abuse;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.protocol.Endpoint;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;

/** Starts and controls an {@link AbuseWorker} process. */
final class AbuseWorkerProcess implements AutoCloseable {

  record Counts(long attempts, long connections) {}

  private final Process process;
  private final BufferedReader stdout;
  private final Writer stdin;
  private final Endpoint faultyBroker;

  AbuseWorkerProcess() throws IOException {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                AbuseWorker.class.getName())
            .redirectError(Redirect.INHERIT)
            .start();
    stdout = process.inputReader();
    stdin = process.outputWriter();
    faultyBroker = EmbeddedProxy.parseEndpoints(readLine()).getFirst();
  }

  long pid() {
    return process.pid();
  }

  Endpoint faultyBroker() {
    return faultyBroker;
  }

  void startScenario(AbuseScenario scenario, AbuseTargets targets) throws IOException {
    writeLine(scenario.name() + " " + targets.serialize());
    var _ = readLine();
  }

  Counts stopScenario() throws IOException {
    writeLine("");
    var fields = readLine().split(" ", -1);
    return new Counts(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
  }

  private void writeLine(String line) throws IOException {
    stdin.write(line + "\n");
    stdin.flush();
  }

  private String readLine() throws IOException {
    var line = stdout.readLine();
    if (line == null) {
      throw new IOException("The abuse worker exited unexpectedly");
    }
    return line;
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
