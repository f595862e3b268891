package dev.sluice.switchover;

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
    connectorUrl = base + "/connectors/" + URLEncoder.encode(connector, StandardCharsets.UTF_8).replace("+", "%20");
    credentials =
        Optional.ofNullable(url.getUserInfo())
            .map(user -> Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public Optional<Boolean> isRunning() throws IOException, InterruptedException {
    var states = states();
    return Optional.of(states.size() > 1 && states.stream().allMatch("RUNNING"::equals));
  }

  /** Unlike a paused connector, a stopped one has closed its producers and stored its offsets. */
  @Override
  public void stop() throws IOException, InterruptedException {
    send("PUT", "/stop");
    while (!states().equals(List.of("STOPPED"))) {
      Thread.sleep(POLL_INTERVAL);
    }
  }

  @Override
  public void start() throws IOException, InterruptedException {
    send("PUT", "/resume");
    while (!isRunning().orElseThrow()) {
      if (states().contains("FAILED")) {
        throw new IOException("The mirror has failed. See " + connectorUrl + "/status.");
      }
      Thread.sleep(POLL_INTERVAL.multipliedBy(10));
    }
  }

  /** Returns the state of the connector, followed by those of its tasks. */
  private List<String> states() throws IOException, InterruptedException {
    var status = new ObjectMapper().readTree(send("GET", "/status"));
    return Stream.concat(Stream.of(status.path("connector")), status.path("tasks").valueStream())
        .map(part -> part.path("state").asText())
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
