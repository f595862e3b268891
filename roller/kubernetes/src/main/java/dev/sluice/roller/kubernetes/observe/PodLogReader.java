// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.runtime.platform.LogTail;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the log of a pod's Kafka container. */
public final class PodLogReader {

  /** More than are shown, because {@link LogTail} leaves some out. */
  private static final int MAX_LOG_LINES = 2_000;

  private static final int MAX_LOG_BYTES = 2 << 20;

  private final NamespacedApi api;
  private final String containerName;

  public PodLogReader(NamespacedApi api, String containerName) {
    this.api = api;
    this.containerName = containerName;
  }

  /**
   * Returns termination details and the log tail, using the previous instance's log if the
   * container is waiting.
   */
  public List<String> logTail(PodInfo pod, int maxLines) {
    List<String> lines = new ArrayList<>();
    ContainerInfo kafkaContainer = pod.kafkaContainer();
    kafkaContainer.lastTermination().map(ContainerInfo.Termination::describe).ifPresent(lines::add);
    if (kafkaContainer.state() instanceof ContainerInfo.State.Terminated(var termination)) {
      lines.add(termination.describe());
    }
    boolean waiting = kafkaContainer.state() instanceof ContainerInfo.State.Waiting;
    boolean neverStarted = waiting && kafkaContainer.restartCount() <= 0;
    boolean stateUnknown = kafkaContainer.state() instanceof ContainerInfo.State.Unknown;
    if (!neverStarted && !stateUnknown) {
      lines.addAll(readLog(pod, maxLines, /* previous= */ waiting));
    }
    return lines;
  }

  private List<String> readLog(PodInfo pod, int maxLines, boolean previous) {
    try {
      String name =
          pod.kafkaContainer().name().isEmpty() ? containerName : pod.kafkaContainer().name();
      Optional<String> log = api.readLog(pod.name(), name, MAX_LOG_LINES, MAX_LOG_BYTES, previous);
      return log.map(text -> LogTail.of(text, maxLines)).orElse(List.of());
    } catch (KubernetesApiException e) {
      return List.of("(failed to read the log: " + e.getMessage() + ")");
    }
  }
}
