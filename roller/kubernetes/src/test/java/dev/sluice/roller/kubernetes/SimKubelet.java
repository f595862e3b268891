// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodConditionBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the StatefulSet controller, scheduler and kubelet against {@link SimApiServer}, for
 * tests that must run without a control plane.
 */
public final class SimKubelet implements AutoCloseable {

  /** The namespace of all test resources. */
  public static final String NAMESPACE = "kafka";

  private static final long RECONCILE_INTERVAL_NANOS = 50_000_000;
  private static final String CONTAINER = "kafka";
  private static final String NODE = "node-1";

  private final KubernetesClient client;
  private final Map<String, PodBehavior> behaviors = new ConcurrentHashMap<>();
  private final Map<String, PodBehavior> nextBehaviors = new ConcurrentHashMap<>();
  private final Map<String, Instant> startTimes = new ConcurrentHashMap<>();
  private final Map<String, Integer> creationCounts = new ConcurrentHashMap<>();
  private final Thread thread;
  private volatile @Nullable RuntimeException lastFailure;
  private volatile boolean closed;

  /** The simulated behavior of a pod. */
  public sealed interface PodBehavior {
    record Running() implements PodBehavior {}

    record NeverReady() implements PodBehavior {}

    record Unschedulable(String message) implements PodBehavior {}

    record Waiting(String reason, String message) implements PodBehavior {}

    record CrashLooping(int exitCode, String message) implements PodBehavior {}

    /** The pod is not recreated after deletion. */
    record NotCreated() implements PodBehavior {}
  }

  public SimKubelet(KubernetesClient client) {
    this.client = client;
    this.thread = Thread.ofPlatform().daemon().name("sim-kubelet").start(this::run);
  }

  /** Creates a StatefulSet whose pods have the given {@code role} label. */
  public void createStatefulSet(String name, int replicas, String role) {
    Map<String, String> labels = Map.of("app", "kafka", "role", role);
    client
        .apps()
        .statefulSets()
        .inNamespace(NAMESPACE)
        .resource(
            new StatefulSetBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(NAMESPACE)
                .withGeneration(1L)
                .endMetadata()
                .withNewSpec()
                .withReplicas(replicas)
                .withServiceName(name)
                .withPodManagementPolicy("Parallel")
                .withNewUpdateStrategy()
                .withType("OnDelete")
                .endUpdateStrategy()
                .withNewSelector()
                .withMatchLabels(labels)
                .endSelector()
                .withNewTemplate()
                .withNewMetadata()
                .withLabels(labels)
                .endMetadata()
                .withNewSpec()
                .addNewContainer()
                .withName(CONTAINER)
                .withImage("example.invalid/kafka:1")
                .endContainer()
                .endSpec()
                .endTemplate()
                .endSpec()
                .build())
        .create();
    setUpdateRevision(name, "one");
  }

  /** Sets the revision from which new pods are created. */
  public void setUpdateRevision(String name, String revision) {
    client
        .apps()
        .statefulSets()
        .inNamespace(NAMESPACE)
        .withName(name)
        .editStatus(
            statefulSet -> {
              var status =
                  statefulSet.getStatus() == null
                      ? new StatefulSetStatusBuilder()
                      : new StatefulSetStatusBuilder(statefulSet.getStatus());
              int replicas = statefulSet.getSpec().getReplicas();
              return new StatefulSetBuilder(statefulSet)
                  .withStatus(
                      status
                          .withReplicas(replicas)
                          .withObservedGeneration(statefulSet.getMetadata().getGeneration())
                          .withUpdateRevision(name + "-" + revision)
                          .build())
                  .build();
            });
  }

  /** Sets the behavior of the current pod and its replacements. */
  public void setBehavior(String pod, PodBehavior behavior) {
    behaviors.put(pod, behavior);
  }

  /** Sets a behavior that takes effect when the pod is next created. */
  public void setNextBehavior(String pod, PodBehavior behavior) {
    nextBehaviors.put(pod, behavior);
  }

  /** Returns how many times a pod with this name was created. */
  public int creationCount(String pod) {
    return creationCounts.getOrDefault(pod, 0);
  }

  /** Returns the last reconciliation failure, for diagnosing test timeouts. */
  public Optional<RuntimeException> lastFailure() {
    return Optional.ofNullable(lastFailure);
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    try {
      thread.join(10_000);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    while (!closed) {
      try {
        reconcile();
      } catch (RuntimeException e) {
        // Conflicts, deleted pods and injected faults are expected. Retry in the next iteration.
        lastFailure = e;
      }
      LockSupport.parkNanos(RECONCILE_INTERVAL_NANOS);
    }
  }

  private void reconcile() {
    Map<String, Pod> pods = new HashMap<>();
    client
        .pods()
        .inNamespace(NAMESPACE)
        .list()
        .getItems()
        .forEach(pod -> pods.put(pod.getMetadata().getName(), pod));
    for (StatefulSet statefulSet :
        client.apps().statefulSets().inNamespace(NAMESPACE).list().getItems()) {
      for (int i = 0;
          i < statefulSet.getSpec().getReplicas() && hasUpdateRevision(statefulSet);
          i++) {
        String name = statefulSet.getMetadata().getName() + "-" + i;
        Pod pod = pods.get(name);
        if (pod == null) {
          createPod(name, statefulSet);
        } else if (pod.getMetadata().getDeletionTimestamp() != null) {
          deletePod(name);
        } else {
          updateStatus(pod);
        }
      }
    }
  }

  private static boolean hasUpdateRevision(StatefulSet statefulSet) {
    return statefulSet.getStatus() != null && statefulSet.getStatus().getUpdateRevision() != null;
  }

  private void deletePod(String name) {
    startTimes.remove(name);
    client.pods().inNamespace(NAMESPACE).withName(name).withGracePeriod(0).delete();
  }

  private void createPod(String name, StatefulSet statefulSet) {
    startTimes.remove(name);
    PodBehavior next = nextBehaviors.remove(name);
    if (next != null) {
      behaviors.put(name, next);
    }
    if (behaviors.getOrDefault(name, new PodBehavior.Running()) instanceof PodBehavior.NotCreated) {
      return;
    }
    Map<String, String> labels =
        new HashMap<>(statefulSet.getSpec().getTemplate().getMetadata().getLabels());
    labels.put(Annotations.STATEFUL_SET_REVISION, statefulSet.getStatus().getUpdateRevision());
    client
        .pods()
        .inNamespace(NAMESPACE)
        .resource(
            new PodBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(NAMESPACE)
                .withLabels(labels)
                .addNewOwnerReference()
                .withApiVersion("apps/v1")
                .withKind(PodOwnerKinds.STATEFUL_SET)
                .withName(statefulSet.getMetadata().getName())
                .withUid(statefulSet.getMetadata().getUid())
                .withController(true)
                .endOwnerReference()
                .endMetadata()
                .withSpec(statefulSet.getSpec().getTemplate().getSpec())
                .editSpec()
                .withNodeName(assignedNode(name))
                .endSpec()
                .build())
        .create();
    creationCounts.merge(name, 1, Integer::sum);
  }

  private @Nullable String assignedNode(String name) {
    return behaviors.get(name) instanceof PodBehavior.Unschedulable ? null : NODE;
  }

  private void updateStatus(Pod pod) {
    String name = pod.getMetadata().getName();
    PodStatus desired =
        switch (behaviors.getOrDefault(name, new PodBehavior.Running())) {
          case PodBehavior.Running _ -> running(name, true);
          case PodBehavior.NeverReady _ -> running(name, false);
          case PodBehavior.NotCreated _ -> running(name, true);
          case PodBehavior.Unschedulable(String message) ->
              new PodStatusBuilder()
                  .withPhase("Pending")
                  .addToConditions(
                      new PodConditionBuilder()
                          .withType("PodScheduled")
                          .withStatus("False")
                          .withReason("Unschedulable")
                          .withMessage(message)
                          .build())
                  .build();
          case PodBehavior.Waiting(String reason, String message) ->
              status("Pending", false, waiting(reason, message), new ContainerState(), 0);
          case PodBehavior.CrashLooping(int exitCode, String message) ->
              status(
                  "Running",
                  false,
                  waiting("CrashLoopBackOff", "back-off 5m0s restarting failed container"),
                  terminated(pod, exitCode, message),
                  3);
        };
    boolean differs =
        pod.getStatus() == null
            || !java.util.Objects.equals(
                pod.getStatus().getContainerStatuses(), desired.getContainerStatuses())
            || !pod.getStatus().getConditions().equals(desired.getConditions());
    if (differs) {
      client
          .pods()
          .inNamespace(NAMESPACE)
          .withName(name)
          .editStatus(current -> new PodBuilder(current).withStatus(desired).build());
    }
  }

  private PodStatus running(String name, boolean ready) {
    Instant since = startTimes.computeIfAbsent(name, _ -> Instant.now());
    return status(
        "Running",
        ready,
        new ContainerStateBuilder()
            .withNewRunning()
            .withStartedAt(since.toString())
            .endRunning()
            .build(),
        new ContainerState(),
        0);
  }

  private static ContainerState waiting(String reason, String message) {
    return new ContainerStateBuilder()
        .withNewWaiting()
        .withReason(reason)
        .withMessage(message)
        .endWaiting()
        .build();
  }

  private static ContainerState terminated(Pod pod, int exitCode, String message) {
    return new ContainerStateBuilder()
        .withNewTerminated()
        .withExitCode(exitCode)
        .withReason("Error")
        .withMessage(message)
        .withFinishedAt(pod.getMetadata().getCreationTimestamp())
        .endTerminated()
        .build();
  }

  private static PodStatus status(
      String phase, boolean ready, ContainerState state, ContainerState lastState, int restarts) {
    return new PodStatusBuilder()
        .withPhase(phase)
        .addToConditions(
            new PodConditionBuilder()
                .withType("Ready")
                .withStatus(ready ? "True" : "False")
                .build())
        .addToContainerStatuses(
            new ContainerStatusBuilder()
                .withName(CONTAINER)
                .withImage("example.invalid/kafka:1")
                .withImageID("")
                .withReady(ready)
                .withRestartCount(restarts)
                .withState(state)
                .withLastState(lastState)
                .build())
        .build();
  }
}
