// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static dev.sluice.tools.demo.Playground.ORDERS;
import static dev.sluice.tools.demo.Playground.PAYMENTS;

import dev.sluice.app.console.Plurals;
import dev.sluice.proxy.lifecycle.Transition;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.runtime.cluster.CommandOutcome;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Demo steps that drain {@code payments} under load, and start it again. */
final class DemoDrain {

  private DemoDrain() {}

  /** Succeeds if every request got its response before its connection closed. */
  static DemoStep.Result drain(DemoEnvironment env) {
    var outcome = run(env, env.server().proxy()::drain);
    if (kindOf(outcome.status()) != Kind.STOPPED || outcome.drain().isEmpty()) {
      return DemoStep.Result.failure(
          "payments did not stop: " + outcome.result().reason().message());
    }
    var counts = outcome.drain().get().counts();
    if (counts.closed() == 0 || !counts.hasCompletedEverything()) {
      return DemoStep.Result.failure(
          "The drain did not close the connections gracefully: " + counts);
    }
    if (kindOf(env.status(ORDERS)) != Kind.SERVING) {
      return DemoStep.Result.failure("orders is no longer serving");
    }
    return DemoStep.Result.success(
            "%s closed with no response outstanding, and orders is still serving"
                .formatted(Plurals.count(counts.closed(), "connection")))
        .withObservations(List.of(describeLastTransitions(outcome.status(), 2)));
  }

  /** Succeeds if {@code payments} serves again. Its clients reconnect by themselves. */
  static DemoStep.Result start(DemoEnvironment env) {
    var outcome = run(env, env.server().proxy()::start);
    if (kindOf(outcome.status()) != Kind.SERVING) {
      return DemoStep.Result.failure(
          "payments did not start: " + outcome.status().lifecycle().reason().message());
    }
    return DemoStep.Result.success(describeLastTransitions(outcome.status(), 1));
  }

  private static CommandOutcome run(
      DemoEnvironment env, Function<String, Optional<CompletionStage<TransitionResult>>> command) {
    var outcome = env.server().proxy().runToCompletion(PAYMENTS, command).orElseThrow();
    return outcome.toCompletableFuture().join();
  }

  private static Kind kindOf(VirtualClusterStatus status) {
    return status.lifecycle().state().kind();
  }

  /** Returns a line such as "payments: serving -> draining -> stopped". */
  private static String describeLastTransitions(VirtualClusterStatus status, int count) {
    List<Transition> all = status.lifecycle().history().transitions();
    List<Transition> last = all.subList(all.size() - count, all.size());
    var line = new StringBuilder(PAYMENTS + ": " + last.getFirst().from().label());
    for (Transition transition : last) {
      line.append(" -> ").append(transition.to().label());
    }
    return line.toString();
  }
}
