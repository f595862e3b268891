package dev.sluice.app.cli.switchover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.proxy.ApiPaths;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.UpstreamJson;
import dev.sluice.switchover.command.client.ProxyInstance;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.protocol.map.CommittedMap;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads and prompts a virtual cluster through an instance's management API. */
record InstanceClient(String name, ManagementClient client, String virtualCluster)
    implements ProxyInstance {

  private static final int PAGE_SIZE = 1000;
  private static final Duration LOGIN_CHECK_TIMEOUT = Duration.ofMinutes(5);

  /** The part of a virtual cluster's status that matters to a switchover. */
  private record ClusterJson(
      String name,
      String state,
      @Nullable String topicPrefix,
      List<String> targetBootstrapServers,
      @Nullable String targetMap,
      @Nullable UpstreamJson upstream,
      @Nullable SwitchoverStatus switchover) {

    String prefix() {
      return Objects.requireNonNullElse(topicPrefix, "");
    }

    Identity identity() {
      return new Identity(prefix(), Objects.requireNonNullElse(targetMap, ""), switchover != null);
    }

    Optional<String> clusterId() {
      return Optional.ofNullable(upstream).map(UpstreamJson::clusterId);
    }

    boolean sharesKafkaWith(ClusterJson other) {
      return (clusterId().isPresent() && other.clusterId().isPresent())
          ? clusterId().equals(other.clusterId())
          : !Collections.disjoint(targetBootstrapServers, other.targetBootstrapServers);
    }
  }

  private interface Request {
    JsonNode send() throws InterruptedException;
  }

  @Override
  public Description describe() throws IOException, InterruptedException {
    var own = Json.fromTree(status(), ClusterJson.class);
    var neighbors = new TreeMap<String, String>();
    for (var json : get(ApiPaths.CLUSTERS).path("virtualClusters")) {
      var other = Json.fromTree(json, ClusterJson.class);
      if (!other.name().equals(virtualCluster)
          && !other.state().equals("stopped")
          && other.sharesKafkaWith(own)) {
        neighbors.put(other.name(), other.prefix());
      }
    }
    return new Description(
        name,
        own.identity(),
        own.clusterId(),
        Optional.ofNullable(own.switchover()),
        readUsers(),
        neighbors);
  }

  JsonNode status() throws IOException, InterruptedException {
    return get(ApiPaths.cluster(virtualCluster));
  }

  @Override
  public Identity identify() throws IOException, InterruptedException {
    return Json.fromTree(status(), ClusterJson.class).identity();
  }

  /** Returns the addresses of the Kafka cluster that the instance serves. */
  List<String> bootstrapServers() throws IOException, InterruptedException {
    return Json.fromTree(status(), ClusterJson.class).targetBootstrapServers();
  }

  @Override
  public Optional<CommittedMap> readMap() throws IOException, InterruptedException {
    var json =
        send(
            () ->
                client
                    .find(ApiPaths.cluster(virtualCluster) + "/map")
                    .orElse(MissingNode.getInstance()));
    return json.isMissingNode()
        ? Optional.empty()
        : Optional.of(CommittedMap.parse(json.toString()));
  }

  @Override
  public void report(CopyProgress progress) throws IOException, InterruptedException {
    var _ =
        send(
            () ->
                client.post(
                    ApiPaths.cluster(virtualCluster) + "/switchover/copy",
                    Json.serialize(progress)));
  }

  @Override
  public LoginReport checkLogins(LoginReport.Request request)
      throws IOException, InterruptedException {
    var path = ApiPaths.cluster(virtualCluster) + "/switchover/logins";
    return Json.fromTree(
        send(() -> client.post(path, Json.serialize(request), LOGIN_CHECK_TIMEOUT)),
        LoginReport.class);
  }

  private Set<String> readUsers() throws IOException, InterruptedException {
    var users = new TreeSet<String>();
    for (int offset = 0; ; offset += PAGE_SIZE) {
      var page =
          get(ApiPaths.cluster(virtualCluster)
                  + "/connections?limit="
                  + PAGE_SIZE
                  + "&offset="
                  + offset)
              .path("connections");
      users.addAll(page.findValuesAsText("principal"));
      if (page.size() < PAGE_SIZE) {
        return users;
      }
    }
  }

  @Override
  public SwitchoverStatus sync() throws IOException, InterruptedException {
    return Json.fromTree(
        send(() -> client.post(ApiPaths.cluster(virtualCluster) + "/switchover/sync")),
        SwitchoverStatus.class);
  }

  private JsonNode get(String path) throws IOException, InterruptedException {
    return send(() -> client.get(path));
  }

  private JsonNode send(Request request) throws IOException, InterruptedException {
    try {
      return request.send();
    } catch (CommandFailedException e) {
      throw new IOException(
          "Instance "
              + name
              + ": "
              + String.valueOf(e.getMessage()).replace("--management-url", "'instances'"),
          e);
    }
  }
}
