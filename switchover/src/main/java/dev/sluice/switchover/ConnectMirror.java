package dev.sluice.switchover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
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
import java.util.Optional;
import java.util.stream.Stream;

/** Stops and resumes the mirror's connector through the REST API of Kafka Connect 3.5 or later. */
public final class ConnectMirror implements Mirror {

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final int MAX_CONFLICTS = 250;
  private static final int CONFLICT = 409;
  private static final String KAFKA_ERRORS = "org.apache.kafka.common.errors.";

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(REQUEST_TIMEOUT)
          .build();
  private final String connectorUrl;
  private final Optional<String> credentials;

  /** Sends the URL's user and password, if any, with basic authentication. */
  public ConnectMirror(URI url, String connector) {
    var base = url.toString().replaceFirst("//[^/]*@", "//").replaceFirst("/$", "");
    connectorUrl =
        base
            + "/connectors/"
            + URLEncoder.encode(connector, StandardCharsets.UTF_8).replace("+", "%20");
    credentials =
        Optional.ofNullable(url.getUserInfo())
            .map(user -> Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public void requireId(String id) throws IOException, InterruptedException {
    if (!new ObjectMapper().readTree(send("GET", "/config")).path(ID_KEY).asText().equals(id)) {
      throw new IOException(
          "%s is not this switchover's mirror, because it lacks the setting %s=%s that 'prepare' prints. Correct mirror.connector."
              .formatted(connectorUrl, ID_KEY, id));
    }
  }

  @Override
  public void requireRunning() throws IOException, InterruptedException {
    if (!isRunning()) {
      throw new IOException(
          "The mirror at " + connectorUrl + " or one of its tasks is not running. Start it.");
    }
  }

  private boolean isRunning() throws IOException, InterruptedException {
    var parts = parts();
    for (var part : parts) {
      if (part.path("state").asText().equals("FAILED")) {
        throw new IOException(
            "The mirror has failed with %s. See %s/status."
                .formatted(rootCause(part.path("trace").asText()), connectorUrl));
      }
    }
    return parts.size() > 1
        && parts.stream().allMatch(part -> part.path("state").asText().equals("RUNNING"));
  }

  /** Only the message of a protocol error is shown, because any other may quote a password. */
  static String rootCause(String trace) {
    var causes = trace.split("(?m)^Caused by: ", -1);
    var line = causes[causes.length - 1].lines().findFirst().orElse("an unknown error");
    return line.startsWith(KAFKA_ERRORS)
        ? line.substring(KAFKA_ERRORS.length()).replaceFirst("\\.$", "")
        : line.replaceFirst(":.*", "");
  }

  /** Unlike a paused connector, a stopped one has closed its producers and stored its offsets. */
  @Override
  public void stop() throws IOException, InterruptedException {
    send("PUT", "/stop");
    while (!parts().stream()
        .map(part -> part.path("state").asText())
        .toList()
        .equals(List.of("STOPPED"))) {
      Thread.sleep(POLL_INTERVAL);
    }
  }

  @Override
  public void start() throws IOException, InterruptedException {
    send("PUT", "/resume");
    while (!isRunning()) {
      Thread.sleep(POLL_INTERVAL.multipliedBy(10));
    }
  }

  /** Returns the status of the connector, followed by those of its tasks. */
  private List<JsonNode> parts() throws IOException, InterruptedException {
    var status = new ObjectMapper().readTree(send("GET", "/status"));
    return Stream.concat(Stream.of(status.path("connector")), status.path("tasks").valueStream())
        .toList();
  }

  private String send(String method, String path) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(connectorUrl + path))
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.noBody());
    credentials.ifPresent(encoded -> request.header("Authorization", "Basic " + encoded));
    var failure = "Cannot control the mirror: " + method + " " + connectorUrl + path;
    for (int conflicts = 0; ; conflicts++) {
      HttpResponse<String> response;
      try {
        response = http.send(request.build(), BodyHandlers.ofString());
      } catch (IOException e) {
        throw new IOException(failure + " has failed with " + e + ". Check mirror.connectUrl.", e);
      }
      if (response.statusCode() / 100 == 2) {
        return response.body();
      }
      // The workers are rebalancing.
      if (response.statusCode() != CONFLICT || conflicts == MAX_CONFLICTS) {
        throw new IOException(
            failure
                + " has returned status "
                + response.statusCode()
                + ". Check the connector and mirror.connector.");
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
