package dev.sluice.switchover.command.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Controls the mirror's connector through the REST API of Kafka Connect 3.6 or later. The connector
 * lists its topics, so that it copies none that has not been prepared. Every {@code IOException}
 * has a message for the operator.
 */
public final class ConnectMirror {

  /** The key of the connector's configuration that tells which move it belongs to. */
  private static final String ID_KEY = "sluice.switchover";

  private static final String TOPICS_KEY = "topics";

  /**
   * Matches no topic. With an empty list, MirrorMaker would use its default and copy all topics.
   */
  private static final String NO_TOPIC = "/none";

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration STATE_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final int MAX_CONFLICTS = 250;
  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int INTERNAL_ERROR = 500;
  private static final String KAFKA_ERRORS = "org.apache.kafka.common.errors.";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(REQUEST_TIMEOUT)
          .build();
  private final String connectorUrl;
  private final Optional<String> credentials;
  private final Map<String, String> settings;

  /**
   * The state of an existing connector.
   *
   * @param id see {@link MoveScope#mirrorId}; empty if the connector belongs to no switchover
   * @param upToDate whether it has the settings that the command would give it
   * @param running whether it has tasks, and all are running
   * @param failure why the connector or one of its tasks has failed
   */
  public record Status(
      String id, Set<String> topics, boolean upToDate, boolean running, Optional<String> failure) {}

  /**
   * Creates a client, which sends the URL's user and password, if any, with basic authentication.
   *
   * @param settings the settings that the connector must have. The operator may change all others.
   */
  public ConnectMirror(URI url, String connector, Map<String, String> settings) {
    var base = url.toString().replaceFirst("//[^/]*@", "//").replaceFirst("/$", "");
    connectorUrl =
        base
            + "/connectors/"
            + URLEncoder.encode(connector, StandardCharsets.UTF_8).replace("+", "%20");
    credentials =
        Optional.ofNullable(url.getUserInfo())
            .map(user -> Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)));
    this.settings = Map.copyOf(settings);
  }

  /** Returns empty if the connector does not exist. */
  public Optional<Status> status() throws IOException, InterruptedException {
    var config = readConfig();
    if (config.isEmpty()) {
      return Optional.empty();
    }
    var topics =
        Stream.of(config.getOrDefault(TOPICS_KEY, "").replace("[.]", ".").split(",", -1))
            .filter(name -> !name.equals(NO_TOPIC))
            .collect(Collectors.toSet());
    var parts = parts();
    return Optional.of(
        new Status(
            config.getOrDefault(ID_KEY, ""),
            topics,
            config.entrySet().containsAll(settings.entrySet()),
            isRunning(parts),
            findFailure(parts)));
  }

  private Map<String, String> readConfig() throws IOException, InterruptedException {
    var config = new TreeMap<String, String>();
    find("/config").forEachEntry((key, value) -> config.put(key, value.asText()));
    return config;
  }

  /** Creates or changes the connector. A stopped connector stays stopped. */
  public void configure(String id, Set<String> topics) throws IOException, InterruptedException {
    var config = readConfig();
    config.putAll(settings);
    config.putIfAbsent("tasks.max", "2");
    config.put(ID_KEY, id);
    config.put(
        TOPICS_KEY,
        topics.isEmpty() ? NO_TOPIC : String.join(",", new TreeSet<>(topics)).replace(".", "[.]"));
    send("PUT", "/config", JSON.writeValueAsString(config));
  }

  /** Makes the stopped connector copy some topics from their start. */
  public void resetOffsets(Set<String> topics) throws IOException, InterruptedException {
    var request = JSON.createObjectNode();
    for (var stored : find("/offsets").path("offsets")) {
      if (topics.contains(stored.at("/partition/topic").asText())) {
        request
            .withArrayProperty("offsets")
            .addObject()
            .putNull("offset")
            .set("partition", stored.get("partition"));
      }
    }
    if (!request.isEmpty()) {
      send("PATCH", "/offsets", request.toString());
    }
  }

  /**
   * Stops the connector, and waits for its tasks to end. Unlike a paused connector, a stopped
   * connector has closed its producers and stored its offsets.
   */
  public void stop() throws IOException, InterruptedException {
    send("PUT", "/stop", "");
    await(
        "stopped",
        POLL_INTERVAL,
        () -> parts().stream().map(ConnectMirror::stateOf).toList().equals(List.of("STOPPED")));
  }

  /** Starts the connector, unless it is running. */
  public void start() throws IOException, InterruptedException {
    send("PUT", "/resume", "");
    await(
        "started",
        POLL_INTERVAL.multipliedBy(10),
        () -> {
          var parts = parts();
          var failure = findFailure(parts);
          if (failure.isPresent()) {
            throw new IOException(failure.get());
          }
          return isRunning(parts);
        });
  }

  public void delete() throws IOException, InterruptedException {
    send("DELETE", "", "");
  }

  private void await(String what, Duration interval, Tasks.Task<Boolean> condition)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (!condition.run()) {
      if (System.nanoTime() - start > STATE_TIMEOUT.toNanos()) {
        throw new IOException(
            "The mirror has not %s. See %s/status and the worker's log."
                .formatted(what, connectorUrl));
      }
      Thread.sleep(interval);
    }
  }

  private static String stateOf(JsonNode part) {
    return part.path("state").asText();
  }

  private static boolean isRunning(List<JsonNode> parts) {
    return parts.size() > 1 && parts.stream().allMatch(part -> stateOf(part).equals("RUNNING"));
  }

  private Optional<String> findFailure(List<JsonNode> parts) {
    return parts.stream()
        .filter(part -> stateOf(part).equals("FAILED"))
        .map(
            part ->
                "The mirror has failed with %s. See %s/status. Once the cause is fixed, 'run' restarts the mirror."
                    .formatted(rootCause(part.path("trace").asText()), connectorUrl))
        .findFirst();
  }

  /**
   * Returns the root cause of a stack trace. Only a Kafka protocol error keeps its message, because
   * the message of any other exception may quote a password.
   */
  public static String rootCause(String trace) {
    var causes = trace.split("(?m)^Caused by: ", -1);
    var line = causes[causes.length - 1].lines().findFirst().orElse("an unknown error");
    return line.startsWith(KAFKA_ERRORS)
        ? line.substring(KAFKA_ERRORS.length()).replaceFirst("\\.$", "")
        : line.replaceFirst(":.*", "");
  }

  /** Returns the status of the connector, followed by those of its tasks. */
  private List<JsonNode> parts() throws IOException, InterruptedException {
    var status = find("/status");
    return Stream.concat(Stream.of(status.path("connector")), status.path("tasks").valueStream())
        .toList();
  }

  /** Returns a missing node for status 404. A new connector has no status for a moment. */
  private JsonNode find(String path) throws IOException, InterruptedException {
    var response = exchange("GET", path, "");
    if (response.statusCode() == NOT_FOUND) {
      return MissingNode.getInstance();
    }
    requireSuccess(response);
    return JSON.readTree(response.body());
  }

  private void send(String method, String path, String body)
      throws IOException, InterruptedException {
    requireSuccess(exchange(method, path, body));
  }

  /** The body of an error is omitted, because it can quote the configuration's secrets. */
  private static void requireSuccess(HttpResponse<String> response) throws IOException {
    if (response.statusCode() / 100 != 2) {
      throw new IOException(
          "Cannot control the mirror: %s %s has returned status %d. See the worker's log. The worker must be version 3.6 or later, and able to read the clusters' propertiesFile through a FileConfigProvider named file."
              .formatted(response.request().method(), response.uri(), response.statusCode()));
    }
  }

  private HttpResponse<String> exchange(String method, String path, String body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(connectorUrl + path))
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    credentials.ifPresent(encoded -> request.header("Authorization", "Basic " + encoded));
    for (int conflicts = 0; ; conflicts++) {
      HttpResponse<String> response;
      try {
        response = http.send(request.build(), BodyHandlers.ofString());
      } catch (IOException e) {
        throw new IOException(
            "Cannot control the mirror: %s %s%s has failed with %s. Check mirror.connectUrl."
                .formatted(method, connectorUrl, path, e),
            e);
      }
      // While its workers rebalance, Connect returns 409, or 500 with this reason.
      boolean rebalancing =
          response.statusCode() == CONFLICT
              || (response.statusCode() == INTERNAL_ERROR
                  && response.body().contains("a rebalance is expected"));
      if (!rebalancing || conflicts == MAX_CONFLICTS) {
        return response;
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
