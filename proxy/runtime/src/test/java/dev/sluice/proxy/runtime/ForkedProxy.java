// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs {@link ForkedProxyMain} in a separate JVM with resource limits. */
public final class ForkedProxy implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * Only jars, as in the distribution. Loading a class from a directory needs a free file
   * descriptor.
   */
  private static final String CLASS_PATH =
      Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
          .map(entry -> new File(entry).isDirectory() ? createJar(entry) : entry)
          .collect(Collectors.joining(File.pathSeparator));

  private final Queue<String> output = new ConcurrentLinkedQueue<>();
  private final Endpoint bootstrap;
  private final Process process;

  private ForkedProxy(Endpoint bootstrap, Process process) {
    this.bootstrap = bootstrap;
    this.process = process;
  }

  /**
   * Starts the proxy and waits until it is serving.
   *
   * @param shellCommand a command to run before the JVM, such as {@code ulimit -n 100}
   */
  public static ForkedProxy start(StubBroker broker, String shellCommand, String... jvmOptions)
      throws IOException {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    var child =
        new ForkedProxy(
            new Endpoint("127.0.0.1", port),
            processBuilder(broker, port, shellCommand, jvmOptions).start());
    Thread.ofVirtual().start(() -> child.process.inputReader().lines().forEach(child.output::add));
    child.awaitLine("Serving");
    return child;
  }

  /** Starts the proxy with all output redirected to a file. */
  static ForkedProxy startWithLogFile(File file, StubBroker broker) throws IOException {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    var command = processBuilder(broker, port, ":").redirectOutput(Redirect.to(file));
    var child = new ForkedProxy(new Endpoint("127.0.0.1", port), command.start());
    await()
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              try (var client = child.connect()) {
                client.write(KafkaFrames.heartbeat(1));
                assertThat(client.readFrame())
                    .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
              }
            });
    return child;
  }

  private static ProcessBuilder processBuilder(
      StubBroker broker, int port, String shellCommand, String... jvmOptions) {
    var command = new ArrayList<>(List.of("sh", "-c", shellCommand + " && exec \"$@\"", "sh"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(jvmOptions));
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-cp",
            CLASS_PATH,
            ForkedProxyMain.class.getName(),
            String.valueOf(broker.endpoint().port()),
            String.valueOf(port)));
    return new ProcessBuilder(command).redirectErrorStream(true);
  }

  private static String createJar(String directory) {
    try {
      var jar = File.createTempFile("sluice-classes", ".jar");
      jar.deleteOnExit();
      int status =
          ToolProvider.findFirst("jar")
              .orElseThrow()
              .run(System.out, System.err, "cf0", jar.getPath(), "-C", directory, ".");
      assertThat(status).as("exit status of jar").isZero();
      return jar.getPath();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Endpoint bootstrap() {
    return bootstrap;
  }

  public TestSocket connect() throws IOException {
    return TestSocket.connect(bootstrap);
  }

  public List<String> output() {
    return List.copyOf(output);
  }

  public void awaitLine(String text) {
    await()
        .untilAsserted(() -> assertThat(List.copyOf(output)).anyMatch(line -> line.contains(text)));
  }

  long peakRssMib() throws IOException {
    var status = Path.of("/proc", String.valueOf(process.pid()), "status");
    var line =
        Files.readAllLines(status).stream().filter(entry -> entry.startsWith("VmHWM")).findFirst();
    return Long.parseLong(line.orElseThrow().replaceAll("\\D", "")) >> 10;
  }

  /** Stops the proxy and asserts that it exits cleanly. */
  @Override
  public void close() throws IOException {
    try {
      process.getOutputStream().close();
      assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as("%s", output).isTrue();
      assertThat(process.exitValue()).as("%s", output).isZero();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    } finally {
      process.destroyForcibly();
    }
  }
}
