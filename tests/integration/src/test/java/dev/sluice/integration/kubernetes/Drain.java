// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.cluster.Command;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Runs {@code kubectl drain}.
 *
 * <p>kubectl gives up if the API server's call to the webhook fails. A call can time out on an
 * overloaded machine, so the drain then starts again. Any other error fails the test.
 */
final class Drain implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final TestKubernetes kubernetes;
  private final String worker;
  private final String[] arguments;
  private final StringBuilder earlierOutput = new StringBuilder();
  private String toleratedError = "failed calling webhook.*(deadline exceeded|handshake timeout)";
  private Command command;
  private int attemptCount = 1;
  private boolean uncordonEachAttempt;
  private boolean attemptUncordoned;

  private Drain(TestKubernetes kubernetes, String worker, String... arguments) {
    this.worker = worker;
    this.kubernetes = kubernetes;
    this.arguments = arguments;
    this.command = kubernetes.startKubectl(arguments);
  }

  /** Cordons the worker, and evicts all its pods. */
  static Drain ofWorker(TestKubernetes kubernetes, String worker) {
    return ofPods(kubernetes, worker, "");
  }

  /** Cordons the worker, and evicts those of its pods that match the selector. */
  static Drain ofPods(TestKubernetes kubernetes, String worker, String podSelector) {
    // Sluice's pods have an emptyDir volume, and some tests' pods have no owner.
    return new Drain(
        kubernetes,
        worker,
        "drain",
        worker,
        "--delete-emptydir-data",
        "--force",
        "--pod-selector=" + podSelector);
  }

  /** Cordons the worker of a StatefulSet's pod, and evicts only that pod. */
  static Drain ofPod(TestKubernetes kubernetes, String pod) {
    return ofPods(
        kubernetes, kubernetes.workerOf(pod), "statefulset.kubernetes.io/pod-name=" + pod);
  }

  /** Starts the drain again after any failed call to the webhook. */
  synchronized void tolerateWebhookFailures() {
    toleratedError = "failed calling webhook";
  }

  /**
   * Makes {@link #poll} uncordon the node, so that evicted pods can return. It does so for each
   * attempt, because kubectl cordons the node whenever the drain starts again.
   */
  synchronized void uncordonEachAttempt() {
    uncordonEachAttempt = true;
  }

  /** Returns whether the drain has succeeded, and starts it again after a tolerated error. */
  synchronized boolean poll() {
    var exitCode = command.exitCode();
    if (uncordonEachAttempt && !attemptUncordoned && command.output().contains("evicting pod")) {
      kubernetes.kubectl("uncordon", worker);
      attemptUncordoned = true;
    }
    if (exitCode.orElse(0) == 0) {
      return exitCode.isPresent();
    }
    assertThat(command.output()).containsPattern(toleratedError);
    earlierOutput.append(command.output());
    command = kubernetes.startKubectl(arguments);
    attemptCount++;
    attemptUncordoned = false;
    return false;
  }

  /** Returns how often kubectl has been started. */
  synchronized int attemptCount() {
    return attemptCount;
  }

  synchronized String output() {
    return earlierOutput + command.output();
  }

  /** Waits until the webhook denies a pod's eviction for a reason that matches the expression. */
  void awaitDenial(String pod, String reason) {
    var denial = Pattern.compile(Pattern.quote(RollerRelease.DENIAL + pod + " yet: ") + reason);
    await().atMost(TIMEOUT).until(this::output, output -> poll() || denial.matcher(output).find());
    assertThat(output()).containsPattern(denial).doesNotContain("pod/" + pod + " evicted");
  }

  void awaitSuccess() {
    await().atMost(TIMEOUT).until(this::output, _ -> poll());
  }

  @Override
  public synchronized void close() {
    command.close();
  }
}
