// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.LoginProblem;
import dev.sluice.proxy.runtime.metrics.LoginMetrics;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.upstream.LoginTrial;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically tests the broker logins and OAuth signing keys that no client has used lately, and
 * logs and counts the problems. A revoked password thus shows before a client needs it.
 *
 * <p>Use only on the control thread.
 */
final class LoginMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(LoginMonitor.class);

  private final String virtualCluster;
  private final ProxyContext proxy;
  private final LoginMetrics metrics;

  private Future<?> trial;

  /**
   * The affected clients of each problem that was logged. Problems are compared by their clients,
   * because the error text may differ in every attempt.
   */
  private List<List<ClientPrincipal>> logged = List.of();

  LoginMonitor(String virtualCluster, ProxyContext proxy) {
    this.virtualCluster = virtualCluster;
    this.proxy = proxy;
    this.metrics = new LoginMetrics(proxy.meterRegistry(), virtualCluster);
    this.trial = proxy.controlExecutor().newSucceededFuture(true);
  }

  /** Call periodically with the serving generation, if there is one. */
  void poll(Optional<Generation> serving) {
    if (serving.isEmpty()) {
      metrics.remove();
      return;
    }
    var logins = serving.get().logins();
    var upstream = serving.get().upstream();
    logins.pollSigningKeys();
    var due = logins.all().stream().filter(BrokerLogin::isDueForTrial).toList();
    if (trial.isDone() && !due.isEmpty()) {
      trial = LoginTrial.run(upstream, due, proxy.workerGroup().next());
    }

    var problems = logins.problems();
    metrics.update(problems.size() + (upstream.credentialsRejected() ? 1 : 0));
    for (var problem : problems) {
      if (!logged.contains(problem.clients())) {
        LOG.atWarn()
            .addKeyValue("virtualCluster", virtualCluster)
            .log("Virtual cluster {} {}", virtualCluster, problem);
      }
    }
    logged = problems.stream().map(LoginProblem::clients).toList();
  }
}
