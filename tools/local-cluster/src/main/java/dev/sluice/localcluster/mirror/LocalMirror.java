package dev.sluice.localcluster.mirror;

import dev.sluice.localcluster.JavaArguments;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Predicate;
import org.apache.kafka.common.config.provider.FileConfigProvider;

/**
 * A standalone Kafka Connect worker that can run MirrorMaker 2's connectors. It has a {@code
 * FileConfigProvider} named {@code file}, and ends with this process. Thread-safe.
 *
 * <p>Methods block, and throw {@link IOException} if the worker rejects a request, fails or hangs.
 */
public final class LocalMirror implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final int MIN_ERROR_STATUS = 400;

  private final Process process;
  private final String url;
  private final Path logFile;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private LocalMirror(Process process, String url, Path logFile) {
    this.process = process;
    this.url = url;
    this.logFile = logFile;
  }

  /** Starts a worker that writes to the target, without waiting for it. */
  static LocalMirror launch(
      KafkaClasspath classpath, Path dir, String targetServers, Map<String, String> security)
      throws IOException {
    var url = "http://127.0.0.1:" + FreePorts.allocate();
    var properties = new Properties();
    for (var prefix : List.of("", "producer.", "admin.")) {
      security.forEach((name, value) -> properties.put(prefix + name, value));
    }
    properties.put("bootstrap.servers", targetServers);
    properties.put("listeners", url);
    properties.put("plugin.discovery", "service_load");
    // Connect's usual converters, which a mirror has to override.
    properties.put("key.converter", "org.apache.kafka.connect.json.JsonConverter");
    properties.put("value.converter", "org.apache.kafka.connect.json.JsonConverter");
    properties.put("offset.storage.file.filename", dir.resolve("offsets").toString());
    properties.put("config.providers", "file");
    properties.put("config.providers.file.class", FileConfigProvider.class.getName());
    var file = Files.createDirectories(dir).resolve("worker.properties");
    try (var out = Files.newOutputStream(file)) {
      properties.store(out, null);
    }
    var logFile = dir.resolve("worker.log");
    var command = new ArrayList<>(List.of(JavaArguments.javaExecutable()));
    command.addAll(JavaArguments.serverOptions(400, logFile, classpath));
    command.addAll(List.of(MirrorWorkerMain.class.getName(), file.toString()));
    var process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()))
            .start();
    return new LocalMirror(process, url, logFile);
  }

  /** Returns the address of Connect's REST API. */
  public String url() {
    return url;
  }

  public Path logFile() {
    return logFile;
  }

  /** Waits until the worker accepts requests. */
  public void awaitReady() throws IOException, InterruptedException {
    await("/health", body -> body.contains("\"healthy\""));
  }

  /** Creates a connector from the JSON of its configuration, and waits until a task runs. */
  public void create(String connector, String config) throws IOException, InterruptedException {
    awaitReady();
    var _ = request("PUT", "/connectors/" + connector + "/config", config);
    await(statusPath(connector), LocalMirror::hasRunningTask);
  }

  /** Stops a connector and waits until it has no tasks. */
  public void stop(String connector) throws IOException, InterruptedException {
    var _ = request("PUT", "/connectors/" + connector + "/stop", "");
    await(
        statusPath(connector),
        status -> status.contains("\"STOPPED\"") && status.contains("\"tasks\":[]"));
  }

  /** Resumes a connector and waits until a task runs. */
  public void resume(String connector) throws IOException, InterruptedException {
    var _ = request("PUT", "/connectors/" + connector + "/resume", "");
    await(statusPath(connector), LocalMirror::hasRunningTask);
  }

  public boolean isRunning(String connector) throws IOException, InterruptedException {
    return hasRunningTask(request("GET", statusPath(connector), ""));
  }

  /** Calls the REST API with a JSON body, which may be empty, and returns the response's body. */
  public String request(String method, String path, String body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url + path))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body))
            .build();
    var response = http.send(request, BodyHandlers.ofString());
    if (response.statusCode() >= MIN_ERROR_STATUS) {
      throw new IOException("%s %s%s failed: %s".formatted(method, url, path, response.body()));
    }
    return response.body();
  }

  private static String statusPath(String connector) {
    return "/connectors/" + connector + "/status";
  }

  private static boolean hasRunningTask(String status) {
    return status.substring(status.indexOf("\"tasks\"")).contains("\"RUNNING\"");
  }

  private void await(String path, Predicate<String> condition)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    var last = "no response";
    while (process.isAlive() && !last.contains("\"FAILED\"") && System.nanoTime() < deadlineNanos) {
      try {
        last = request("GET", path, "");
        if (condition.test(last)) {
          return;
        }
      } catch (IOException e) {
        last = e.toString();
      }
      Thread.sleep(POLL_INTERVAL);
    }
    throw new IOException(
        "Gave up waiting for %s%s (%s). See %s.".formatted(url, path, last, logFile));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    http.shutdownNow();
  }
}
