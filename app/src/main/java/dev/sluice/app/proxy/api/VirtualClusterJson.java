// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import dev.sluice.app.logging.StandardStreams;
import dev.sluice.proxy.lifecycle.InitializationFailure;
import dev.sluice.proxy.lifecycle.Transition;
import dev.sluice.proxy.lifecycle.TransitionHistory;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.runtime.cluster.CommandOutcome;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.login.LoginProblem;
import dev.sluice.proxy.runtime.login.LoginStatus;
import dev.sluice.proxy.runtime.upstream.DiscoveryStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The status of a virtual cluster, as documented in {@code openapi.json}. */
public record VirtualClusterJson(
    String name,
    String state,
    Instant since,
    Reason reason,
    @Nullable TroubleJson trouble,
    int generation,
    @Nullable Long configHash,
    List<String> bootstrapAddresses,
    List<GatewayJson> gateways,
    List<Filter> filters,
    List<String> targetBootstrapServers,
    boolean targetTls,
    @Nullable UpstreamJson upstream,
    @JsonInclude(Include.NON_EMPTY) List<Login> logins,
    @JsonInclude(Include.NON_EMPTY) List<String> loginProblems,
    long connections,
    long requestsInFlight,
    long removedApiRequests,
    @Nullable String limitProblem,
    @JsonInclude(Include.NON_EMPTY) List<DisconnectJson> recentDisconnects,
    @Nullable Integer attempt,
    @Nullable Integer attempts,
    @Nullable Retry retry,
    @Nullable String stopReason,
    @Nullable DrainJson drain,
    DrainJson.@Nullable Report lastDrain,
    @JsonInclude(Include.NON_EMPTY) List<Integer> unmappedNodeIds,
    @JsonInclude(Include.NON_EMPTY) List<RetiredPort> retiredPorts,
    @Nullable Failure lastFailure,
    @Nullable Previous previous,
    @Nullable Long transitions,
    @Nullable List<HistoryEntry> history) {

  /** The reason for a state or transition. */
  public record Reason(String code, String message) {
    /**
     * Replaces the last event of a healthy cluster, which would otherwise be shown indefinitely.
     */
    private static final Reason SERVING = new Reason("serving", "Accepting connections.");

    static Reason serving(DiscoveryStatus discovery, Optional<String> limitProblem) {
      // Without discovery credentials, an overlap of tenants shows only after the first login.
      if (discovery.overlap().isPresent()) {
        return new Reason(
            "tenant_overlap", "Refusing all clients: the " + discovery.overlap().get() + ".");
      }
      return limitProblem.map(problem -> new Reason("connection_limit", problem)).orElse(SERVING);
    }

    static Reason of(TransitionReason reason) {
      return new Reason(reason.code().label(), reason.message());
    }
  }

  /** A filter, without its settings, which may be secret. */
  public record Filter(String name, String type) {
    static Filter of(FilterConfig filter) {
      return new Filter(filter.name(), filter.factory().type());
    }
  }

  /** An element of {@code logins}. See {@link LoginStatus} for the fields. */
  public record Login(
      List<String> clients, String propertiesFile, @Nullable String principal, String mechanism) {
    static Login of(LoginStatus login) {
      return new Login(
          login.clients().stream().map(Object::toString).toList(),
          login.propertiesFile().toString(),
          login.principal().orElse(null),
          login.mechanism());
    }
  }

  /** The next automatic retry of a failed cluster. */
  public record Retry(boolean exhausted, @Nullable Instant at) {
    static Retry of(Failed failed) {
      var next = failed.retryDecision().nextRetry();
      return new Retry(next.isEmpty(), next.orElse(null));
    }
  }

  /** A port that stays open for clients with stale metadata. */
  public record RetiredPort(int port, Instant until) {}

  /** A failed initialization attempt. */
  public record Failure(Instant at, int generation, int attempt, String code, String message) {
    static Failure of(InitializationFailure failure) {
      return new Failure(
          failure.at(), failure.generation(), failure.attempt(), failure.code(), failure.cause());
    }
  }

  /** The end of the cluster's previous run. */
  public record Previous(Instant stoppedAt, String stopReason, Reason reason) {
    static Previous of(VirtualClusterLifecycle.PreviousRun run) {
      return new Previous(run.stoppedAt(), run.stopReason().label(), Reason.of(run.reason()));
    }
  }

  /** A past transition. */
  public record HistoryEntry(Instant at, String from, String to, int generation, Reason reason) {
    static HistoryEntry of(Transition transition) {
      return new HistoryEntry(
          transition.at(),
          transition.from().label(),
          transition.to().label(),
          transition.generation(),
          Reason.of(transition.reason()));
    }
  }

  /** Returns the state and its reason as a sentence. */
  public String describeState() {
    return name + (state.equals("failed") ? " has " : " is ") + state + ": " + reason.message();
  }

  /** Converts a status without its history. */
  static VirtualClusterJson of(VirtualClusterStatus status) {
    return create(status, status.lastDrain(), null);
  }

  /** Converts the result of a command, whose {@code lastDrain} is the command's own. */
  static VirtualClusterJson of(CommandOutcome outcome) {
    return create(outcome.status(), outcome.drain(), null);
  }

  /** Converts a status with all retained transitions, oldest first. */
  static VirtualClusterJson withHistory(VirtualClusterStatus status) {
    return withHistory(status, TransitionHistory.MAX_SIZE);
  }

  static VirtualClusterJson withHistory(VirtualClusterStatus status, int maxTransitions) {
    var transitions = status.lifecycle().history().transitions();
    int omitted = Math.max(0, transitions.size() - maxTransitions);
    return create(
        status,
        status.lastDrain(),
        transitions.stream().skip(omitted).map(HistoryEntry::of).toList());
  }

  private static VirtualClusterJson create(
      VirtualClusterStatus status,
      Optional<DrainReport> lastDrain,
      @Nullable List<HistoryEntry> history) {
    var snapshot = status.lifecycle();
    var state = snapshot.state();
    boolean serving = state instanceof Serving;
    var config = status.config();
    var gateways = new ArrayList<GatewayJson>();
    for (var gateway : config.gateways()) {
      var brokers =
          status.advertisedBrokers().getOrDefault(gateway.name(), Collections.emptySortedMap());
      gateways.add(GatewayJson.of(gateway, brokers, status.gatewayTls().get(gateway.name())));
    }
    var retiredPorts = new ArrayList<RetiredPort>();
    status.retiredPorts().forEach((port, until) -> retiredPorts.add(new RetiredPort(port, until)));
    boolean steady = serving && !state.isReloading();
    Optional<String> limitProblem = Optional.empty();
    if (serving) {
      limitProblem =
          LimitProblem.find(
              status.reachedLimits(), config.limits(), status.recentDisconnects(), Instant.now());
    }
    var reason =
        steady ? Reason.serving(status.discovery(), limitProblem) : Reason.of(snapshot.reason());
    return new VirtualClusterJson(
        snapshot.name(),
        state.kind().label(),
        snapshot.since(),
        reason,
        serving ? TroubleJson.find(status, StandardStreams.losslessWait()).orElse(null) : null,
        snapshot.generation(),
        status.configHash().isPresent() ? status.configHash().getAsLong() : null,
        gateways.stream().map(GatewayJson::bootstrapAddress).toList(),
        gateways,
        config.filters().stream().map(Filter::of).toList(),
        config.bootstrapServers().stream().map(Object::toString).toList(),
        config.upstreamTls().isPresent(),
        UpstreamJson.of(status),
        status.logins().stream().map(Login::of).toList(),
        status.loginProblems().stream().map(LoginProblem::toString).toList(),
        status.connections(),
        status.requestsInFlight(),
        status.removedApiRequests(),
        limitProblem
            .map(problem -> problem + " " + LimitProblem.remedy(snapshot.name()))
            .orElse(null),
        status.recentDisconnects().stream()
            .map(recent -> DisconnectJson.of(recent, snapshot.name()))
            .toList(),
        state instanceof Initializing initializing ? initializing.attempt() : null,
        state instanceof Failed failed ? failed.attempts() : null,
        state instanceof Failed failed ? Retry.of(failed) : null,
        state instanceof Stopped stopped ? stopped.stopReason().label() : null,
        DrainJson.current(status).orElse(null),
        lastDrain.map(DrainJson.Report::of).orElse(null),
        List.copyOf(status.unmappedNodeIds()),
        retiredPorts,
        serving ? null : snapshot.lastFailure().map(Failure::of).orElse(null),
        snapshot.previous().map(Previous::of).orElse(null),
        history == null ? null : snapshot.history().total(),
        history);
  }
}
