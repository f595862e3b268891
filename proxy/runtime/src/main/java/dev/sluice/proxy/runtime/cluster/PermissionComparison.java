// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.upstream.Permission;
import dev.sluice.proxy.runtime.upstream.PermissionProbe;
import dev.sluice.proxy.runtime.upstream.ResourceListing;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Asks the brokers what the clients whose login changes may do on the existing topics and groups,
 * before and afterwards. The probes run one at a time, because managed services limit the rate of
 * new connections.
 *
 * <p>Use an instance once.
 */
final class PermissionComparison {

  /** Leaves time for the other steps of a preparation. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /** A client that is new has no previous login. */
  private record LoginChange(Optional<BrokerLogin> before, BrokerLogin after) {}

  private final UpstreamCluster previousUpstream;
  private final SharedConnectionContext next;
  private final EventLoop loop;
  private final Map<LoginChange, List<ClientPrincipal>> changes = new LinkedHashMap<>();

  /** Creates a comparison of two generations of the same Kafka cluster. */
  PermissionComparison(
      UpstreamCluster previousUpstream,
      LoginRegistry previousLogins,
      SharedConnectionContext next) {
    this.previousUpstream = previousUpstream;
    this.next = next;
    this.loop = next.proxy().workerGroup().next();
    for (var client : next.config().mappedClients().toList()) {
      var after = next.logins().loginOf(client).orElseThrow();
      var before = previousLogins.loginOf(client);
      var known = before.isPresent() ? List.of(before.get()) : previousLogins.all();
      if (known.stream().noneMatch(it -> it.hasSamePrincipal(after))) {
        changes.computeIfAbsent(new LoginChange(before, after), _ -> new ArrayList<>()).add(client);
      }
    }
  }

  /**
   * Returns a warning for each login that loses permissions, that has none, or that cannot be
   * compared.
   *
   * @return fails with an {@link InitializationException} if a client would lose all its
   *     permissions
   */
  CompletionStage<List<String>> run() {
    var warnings = new ArrayList<String>();
    var done = loop.newSucceededFuture(true);
    for (var change : changes.keySet()) {
      done =
          NettyFutures.then(
              done, loop, _ -> NettyFutures.map(compare(change), loop, warnings::addAll));
    }
    var timedOut =
        "Cannot compare the permissions of the previous and the new logins of virtual cluster %s within %s. Check their ACLs yourself."
            .formatted(next.name(), DurationFormat.format(TIMEOUT));
    return toStage(done)
        .thenApply(_ -> List.copyOf(warnings))
        .completeOnTimeout(List.of(timedOut), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  private Future<List<String>> compare(LoginChange change) {
    var before =
        change
            .before()
            .map(login -> probe(previousUpstream, login, Set.of()))
            .orElseGet(() -> loop.newSucceededFuture(Set.of()));
    return NettyFutures.handle(
        before,
        loop,
        _ -> {
          Set<Permission> previous = before.isSuccess() ? before.getNow() : Set.of();
          var probed = probe(next.upstream(), change.after(), previous);
          return NettyFutures.handle(probed, loop, after -> judge(change, before, after));
        });
  }

  /**
   * Returns a login's permissions on the resources that it can list.
   *
   * @param previous permissions to try even if their resource is no longer listed. A permission is
   *     lost only if a broker denies it, and not if its group or topic has been deleted since.
   */
  private Future<Set<Permission>> probe(
      UpstreamCluster upstream, BrokerLogin login, Set<Permission> previous) {
    return NettyFutures.then(
        ResourceListing.run(upstream, login, next.config().topicPrefix(), loop),
        loop,
        listed -> {
          var wanted = new HashSet<>(listed);
          wanted.addAll(previous);
          return PermissionProbe.run(upstream, login, wanted, loop);
        });
  }

  private Future<List<String>> judge(
      LoginChange change, Future<Set<Permission>> before, Future<Set<Permission>> after) {
    var subject =
        "login %s (%s) of %s in virtual cluster %s"
            .formatted(
                change.after().name(),
                change.after().file(),
                TruncatedListFormat.format(Objects.requireNonNull(changes.get(change))),
                next.name());
    if (change.before().isEmpty()
        || (!before.isSuccess() && after.isSuccess() && after.getNow().isEmpty())) {
      // Only warn if the login has no permissions, because the topics of a new application may not
      // exist yet.
      return loop.newSucceededFuture(
          after.isSuccess() && after.getNow().isEmpty()
              ? List.of(
                  "The new %s has no permission on any existing topic or group. Unless its topics have yet to be created, check its ACLs."
                      .formatted(subject))
              : List.of());
    }
    if (!before.isSuccess() || !after.isSuccess()) {
      var cause = (before.isSuccess() ? after : before).cause().getMessage();
      return loop.newSucceededFuture(
          List.of(
              "Cannot compare the new %s with the previous login: %s. Check its ACLs yourself."
                  .formatted(subject, cause)));
    }
    var lost = new HashSet<>(before.getNow());
    lost.removeAll(after.getNow());
    if (lost.isEmpty()) {
      return loop.newSucceededFuture(List.of());
    }
    var loss =
        "The new %s lacks these permissions of %s: %s."
            .formatted(subject, change.before().get().name(), Permission.describe(lost));
    if (after.getNow().isEmpty()) {
      return loop.newFailedFuture(
          new InitializationException(
              "login_unauthorized",
              loss
                  + " It has no permission on any existing topic or group. Grant it the ACLs that its clients need, and reload again."));
    }
    return loop.newSucceededFuture(List.of(loss));
  }
}
