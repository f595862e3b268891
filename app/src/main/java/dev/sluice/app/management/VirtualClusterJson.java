package dev.sluice.app.management;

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
import dev.sluice.proxy.VirtualClusterStatus;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;

/** Converts proxy and virtual cluster status to the JSON documented in {@code openapi.json}. */
final class VirtualClusterJson {

  /** Number of recent transitions per cluster in the list response. */
  private static final int LISTED_TRANSITIONS = 10;

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private VirtualClusterJson() {}

  static String text(JsonNode node) {
    try {
      return MAPPER.writeValueAsString(node);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Formats an instant as ISO 8601 with millisecond precision. */
  static String time(Instant at) {
    return at.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  static ArrayNode array(Collection<String> texts) {
    var array = MAPPER.createArrayNode();
    texts.forEach(array::add);
    return array;
  }

  /** Converts the proxy and all virtual clusters, each with its recent transitions. */
  static ObjectNode of(Proxy proxy, Readiness readiness) {
    var node = object();
    node.put("state", proxy.state().label());
    node.put("ready", readiness.ready());
    node.set("reasons", array(readiness.reasons()));
    var clusters = node.putArray("virtualClusters");
    proxy.virtualClusters().forEach(view -> clusters.add(withHistory(view, LISTED_TRANSITIONS)));
    return node;
  }

  /** Converts one virtual cluster without its history. */
  static ObjectNode of(VirtualClusterStatus view) {
    var life = view.life();
    var node = object();
    node.put("name", life.name());
    node.put("state", life.state().kind().label());
    node.put("since", time(life.since()));
    node.set("reason", of(life.reason()));
    node.put("generation", life.generation());
    var bootstrap = node.putArray("bootstrapAddresses");
    view.spec().gateways().forEach(gateway -> bootstrap.add(gateway.bootstrapAddress().toString()));
    GatewayJson.put(node, view);
    var target = node.putArray("targetBootstrapServers");
    view.spec().bootstrapServers().forEach(server -> target.add(server.toString()));
    node.put("connections", view.connections());
    node.put("requestsInFlight", view.requestsInFlight());
    addStateFacts(node, life);
    view.drain().ifPresent(drain -> DrainJson.put(node.withObject("/drain"), drain));
    view.lastDrain().ifPresent(report -> node.set("lastDrain", DrainJson.of(report)));
    if (!view.nodesLeftOut().isEmpty()) {
      var leftOut = node.putArray("nodesLeftOut");
      view.nodesLeftOut().forEach(leftOut::add);
    }
    if (!view.lingeringPorts().isEmpty()) {
      var lingering = node.putArray("lingeringPorts");
      view.lingeringPorts()
          .forEach(
              (port, until) -> lingering.addObject().put("port", port).put("until", time(until)));
    }
    life.lastFailure().ifPresent(failure -> node.set("lastFailure", of(failure)));
    life.former()
        .ifPresent(
            former ->
                node.putObject("former")
                    .put("endedAt", time(former.endedAt()))
                    .put("ending", former.ending().label())
                    .set("reason", of(former.reason())));
    return node;
  }

  /** Converts one virtual cluster with all retained transitions, oldest first. */
  static ObjectNode withHistory(VirtualClusterStatus view) {
    return withHistory(view, TransitionHistory.LENGTH);
  }

  private static ObjectNode withHistory(VirtualClusterStatus view, int most) {
    var node = of(view);
    var history = view.life().history();
    node.put("transitions", history.total());
    var entries = node.putArray("history");
    var kept = history.transitions();
    kept.subList(Math.max(0, kept.size() - most), kept.size())
        .forEach(transition -> entries.add(of(transition)));
    return node;
  }

  static ObjectNode of(TransitionReason reason) {
    return object().put("code", reason.code().label()).put("message", reason.sentence());
  }

  private static void addStateFacts(ObjectNode node, LifecycleSnapshot life) {
    switch (life.state()) {
      case Initializing initializing -> node.put("attempt", initializing.attempt());
      case Draining draining ->
          node.putObject("drain")
              .put("purpose", draining.purpose().label())
              .put("deadline", time(draining.deadline()));
      case Failed failed -> {
        node.put("attempts", failed.attempts());
        var retry = node.putObject("retry");
        retry.put("exhausted", failed.recovery().nextRetry().isEmpty());
        failed.recovery().nextRetry().ifPresent(at -> retry.put("at", time(at)));
      }
      case Stopped stopped -> node.put("ending", stopped.ending().label());
      case Serving _ -> {}
    }
  }

  private static ObjectNode of(InitializationFailure failure) {
    return object()
        .put("at", time(failure.at()))
        .put("generation", failure.generation())
        .put("attempt", failure.attempt())
        .put("code", failure.code())
        .put("message", failure.cause());
  }

  private static ObjectNode of(Transition transition) {
    var node = object();
    node.put("at", time(transition.at()));
    node.put("from", transition.from().label());
    node.put("to", transition.to().label());
    node.put("generation", transition.generation());
    node.set("reason", of(transition.reason()));
    return node;
  }
}
