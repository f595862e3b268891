package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.Readiness;
import dev.sluice.lifecycle.Transition;
import dev.sluice.lifecycle.TransitionHistory;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;

/** Converts proxy and virtual cluster status to the JSON documented in {@code openapi.json}. */
public final class VirtualClusterJson {

  /** Number of recent transitions per cluster in the list response. */
  private static final int LISTED_TRANSITIONS = 10;

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private VirtualClusterJson() {}

  public static String serialize(JsonNode node) {
    try {
      return MAPPER.writeValueAsString(node);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Formats an instant as ISO 8601 with millisecond precision. */
  public static String formatTime(Instant instant) {
    return instant.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  static ArrayNode array(Collection<String> values) {
    var array = MAPPER.createArrayNode();
    values.forEach(array::add);
    return array;
  }

  /** Converts the proxy and all virtual clusters, each with its recent transitions. */
  static ObjectNode of(Proxy proxy, Readiness readiness) {
    var node = object();
    node.put("state", proxy.state().label());
    node.put("ready", readiness.ready());
    node.set("reasons", array(readiness.reasons()));
    var clusters = node.putArray("virtualClusters");
    proxy
        .virtualClusters()
        .forEach(status -> clusters.add(withHistory(status, LISTED_TRANSITIONS)));
    return node;
  }

  /** Converts one virtual cluster without its history. */
  static ObjectNode of(VirtualClusterStatus status) {
    var snapshot = status.lifecycle();
    var node = object();
    node.put("name", snapshot.name());
    node.put("state", snapshot.state().kind().label());
    node.put("since", formatTime(snapshot.since()));
    node.set("reason", of(snapshot.reason()));
    node.put("generation", snapshot.generation());
    var bootstrap = node.putArray("bootstrapAddresses");
    status
        .config()
        .gateways()
        .forEach(gateway -> bootstrap.add(gateway.bootstrapAddress().toString()));
    GatewayJson.put(node, status);
    var target = node.putArray("targetBootstrapServers");
    status.config().bootstrapServers().forEach(server -> target.add(server.toString()));
    node.put("connections", status.connections());
    node.put("requestsInFlight", status.requestsInFlight());
    addStateFields(node, snapshot);
    status.drain().ifPresent(drain -> DrainJson.put(node.withObject("/drain"), drain));
    status.lastDrain().ifPresent(report -> node.set("lastDrain", DrainJson.of(report)));
    if (!status.unmappedNodeIds().isEmpty()) {
      var unmappedNodeIds = node.putArray("unmappedNodeIds");
      status.unmappedNodeIds().forEach(unmappedNodeIds::add);
    }
    if (!status.retiredPorts().isEmpty()) {
      var lingering = node.putArray("retiredPorts");
      status
          .retiredPorts()
          .forEach(
              (port, until) ->
                  lingering.addObject().put("port", port).put("until", formatTime(until)));
    }
    snapshot.lastFailure().ifPresent(failure -> node.set("lastFailure", of(failure)));
    snapshot
        .previous()
        .ifPresent(
            previous ->
                node.putObject("previous")
                    .put("stoppedAt", formatTime(previous.stoppedAt()))
                    .put("stopReason", previous.stopReason().label())
                    .set("reason", of(previous.reason())));
    return node;
  }

  /** Converts one virtual cluster with all retained transitions, oldest first. */
  static ObjectNode withHistory(VirtualClusterStatus status) {
    return withHistory(status, TransitionHistory.MAX_SIZE);
  }

  private static ObjectNode withHistory(VirtualClusterStatus status, int maxTransitions) {
    var node = of(status);
    var history = status.lifecycle().history();
    node.put("transitions", history.total());
    var entries = node.putArray("history");
    var transitions = history.transitions();
    transitions
        .subList(Math.max(0, transitions.size() - maxTransitions), transitions.size())
        .forEach(transition -> entries.add(of(transition)));
    return node;
  }

  public static ObjectNode of(TransitionReason reason) {
    return object().put("code", reason.code().label()).put("message", reason.message());
  }

  private static void addStateFields(ObjectNode node, LifecycleSnapshot snapshot) {
    switch (snapshot.state()) {
      case Initializing initializing -> node.put("attempt", initializing.attempt());
      case Draining draining ->
          node.putObject("drain")
              .put("purpose", draining.purpose().label())
              .put("deadline", formatTime(draining.deadline()));
      case Failed failed -> {
        node.put("attempts", failed.attempts());
        var retry = node.putObject("retry");
        retry.put("exhausted", failed.retryDecision().nextRetry().isEmpty());
        failed
            .retryDecision()
            .nextRetry()
            .ifPresent(instant -> retry.put("at", formatTime(instant)));
      }
      case Stopped stopped -> node.put("stopReason", stopped.stopReason().label());
      case Serving _ -> {}
    }
  }

  private static ObjectNode of(InitializationFailure failure) {
    return object()
        .put("at", formatTime(failure.at()))
        .put("generation", failure.generation())
        .put("attempt", failure.attempt())
        .put("code", failure.code())
        .put("message", failure.cause());
  }

  private static ObjectNode of(Transition transition) {
    var node = object();
    node.put("at", formatTime(transition.at()));
    node.put("from", transition.from().label());
    node.put("to", transition.to().label());
    node.put("generation", transition.generation());
    node.set("reason", of(transition.reason()));
    return node;
  }
}
