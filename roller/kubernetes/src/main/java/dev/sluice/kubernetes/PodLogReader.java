package dev.sluice.kubernetes;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the log of a pod's Kafka container. */
final class PodLogReader {

  private static final int LOG_BYTES_MAX = 64 << 10;

  private final NamespacedApi api;
  private final String container;

  PodLogReader(NamespacedApi api, String container) {
    this.api = api;
    this.container = container;
  }

  /**
   * Returns termination details and the log tail, using the previous instance's log if the
   * container is waiting.
   */
  List<String> of(PodInfo pod, int most) {
    List<String> words = new ArrayList<>();
    ContainerInfo server = pod.server();
    server.last().map(ContainerInfo.Termination::sentence).ifPresent(words::add);
    if (server.state() instanceof ContainerInfo.State.Ended(var how)) {
      words.add(how.sentence());
    }
    boolean said =
        server.restarts() > 0 || !(server.state() instanceof ContainerInfo.State.Waiting);
    if (said && !(server.state() instanceof ContainerInfo.State.Untold)) {
      boolean previous = server.state() instanceof ContainerInfo.State.Waiting;
      words.addAll(log(pod, most, previous));
    }
    return words;
  }

  private List<String> log(PodInfo pod, int most, boolean previous) {
    try {
      String name = pod.server().name().isEmpty() ? container : pod.server().name();
      Optional<String> log = api.log(pod.name(), name, most, LOG_BYTES_MAX, previous);
      return log.map(text -> text.lines().toList()).orElse(List.of());
    } catch (ApiException e) {
      return List.of("(its log could not be read: " + e.getMessage() + ")");
    }
  }
}
