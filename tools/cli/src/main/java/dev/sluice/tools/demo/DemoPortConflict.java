// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static dev.sluice.tools.demo.Playground.ORDERS;
import static dev.sluice.tools.demo.Playground.PAYMENTS;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;

/**
 * Demo steps in which {@code payments} fails because its port is in use, and then recovers.
 *
 * <p>The port must be in use before the proxy starts. If a later start or reload fails, the proxy
 * undoes it, so the virtual cluster does not become {@code failed}.
 */
final class DemoPortConflict {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private DemoPortConflict() {}

  /** Listens on the bootstrap port of {@code payments}, as another program might. */
  static ServerSocket occupyPort(ProxyServerConfig config) throws IOException {
    var gateway = Playground.clusterConfig(config, PAYMENTS).gateways().getFirst();
    var address = InetAddress.getByName(gateway.bindAddress().orElseThrow());
    return new ServerSocket(gateway.bootstrapAddress().port(), /* backlog= */ 1, address);
  }

  /** Succeeds if {@code payments} has failed because of its port, while {@code orders} serves. */
  static DemoStep.Result checkIsolation(DemoEnvironment env) throws InterruptedException {
    // Each retry makes payments initialize for a moment.
    var payments = awaitPayments(env, Kind.FAILED);
    var orders = env.status(ORDERS);
    return verifyIsolation(orders, payments)
        .withObservations(List.of(describe(orders), describe(payments)));
  }

  private static DemoStep.Result verifyIsolation(
      VirtualClusterStatus orders, VirtualClusterStatus payments) {
    boolean failedOnPort =
        payments.lifecycle().state() instanceof VirtualClusterState.Failed failed
            && failed.failure().code().equals("port_busy");
    if (!failedOnPort) {
      return DemoStep.Result.failure("payments did not fail because of its port");
    }
    if (!isIn(orders, Kind.SERVING) || orders.connections() == 0) {
      return DemoStep.Result.failure("orders does not serve its clients");
    }
    return DemoStep.Result.success(
        "only payments has failed, and orders serves "
            + Plurals.count(orders.connections(), "connection"));
  }

  /** Succeeds if {@code payments} serves once its port is free, without any command. */
  static DemoStep.Result freePort(DemoEnvironment env) throws IOException, InterruptedException {
    env.conflictingSocket().close();
    var payments = awaitPayments(env, Kind.SERVING);
    if (!isIn(payments, Kind.SERVING)) {
      return DemoStep.Result.failure(describe(payments));
    }
    int failures = payments.lifecycle().lastFailure().orElseThrow().attempt();
    return DemoStep.Result.success(
        "the proxy retried by itself, and payments is serving after "
            + Plurals.count(failures, "failed attempt"));
  }

  /** Returns the first status in the expected state, or the latest status after the timeout. */
  private static VirtualClusterStatus awaitPayments(DemoEnvironment env, Kind expected)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      var status = env.status(PAYMENTS);
      boolean timedOut = System.nanoTime() - deadlineNanos >= 0;
      if (isIn(status, expected) || timedOut) {
        return status;
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private static boolean isIn(VirtualClusterStatus status, Kind kind) {
    return status.lifecycle().state().kind() == kind;
  }

  private static String describe(VirtualClusterStatus status) {
    var lifecycle = status.lifecycle();
    return "%s %s: %s"
        .formatted(
            lifecycle.name(), lifecycle.state().kind().verbPhrase(), lifecycle.reason().message());
  }
}
