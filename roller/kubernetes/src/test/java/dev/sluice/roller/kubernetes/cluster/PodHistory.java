// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Remembers what Kubernetes forgets when it deletes a pod. Thread-safe. */
final class PodHistory implements ResourceEventHandler<Pod> {

  private final Map<String, String> namesByUid = new LinkedHashMap<>();
  private final Map<String, String> eventsById = new LinkedHashMap<>();

  /** An open file stays readable after the kubelet has deleted it. */
  private final Map<Path, ContainerLog> logs = new LinkedHashMap<>();

  private final Path clusterDir;

  private record ContainerLog(String pod, FileChannel file) {}

  PodHistory(Path clusterDir) {
    this.clusterDir = clusterDir;
  }

  @Override
  public synchronized void onAdd(Pod pod) {
    String name = pod.getMetadata().getName();
    String uid = pod.getMetadata().getUid();
    namesByUid.put(uid, name);
    for (var container : pod.getStatus().getContainerStatuses()) {
      if (container.getState().getRunning() != null) {
        eventsById.putIfAbsent("start " + uid, "start " + name);
      }
      openLog(
          name,
          clusterDir.resolve(
              pod.getSpec().getNodeName(),
              "var/log/pods",
              String.join("_", TestKubernetes.NAMESPACE, name, uid),
              container.getName(),
              container.getRestartCount() + ".log"));
    }
    if (pod.getMetadata().getDeletionTimestamp() != null) {
      eventsById.putIfAbsent("stop " + uid, "stop " + name);
    }
  }

  @Override
  public void onUpdate(Pod before, Pod after) {
    onAdd(after);
  }

  @Override
  public void onDelete(Pod pod, boolean finalStateUnknown) {}

  private void openLog(String pod, Path file) {
    try {
      if (!logs.containsKey(file)) {
        logs.put(file, new ContainerLog(pod, FileChannel.open(file)));
      }
    } catch (NoSuchFileException _) {
      // The container has not started yet.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  synchronized List<String> names() {
    return namesByUid.values().stream().distinct().toList();
  }

  synchronized int creationCount(String pod) {
    return (int) namesByUid.values().stream().filter(pod::equals).count();
  }

  synchronized List<String> events() {
    return new ArrayList<>(eventsById.values());
  }

  synchronized String logs(String pod) {
    var text = new StringBuilder();
    for (var log : logs.values()) {
      if (log.pod().equals(pod)) {
        try {
          var content = ByteBuffer.allocate((int) log.file().size());
          log.file().read(content, 0);
          text.append(new String(content.array(), 0, content.position(), UTF_8));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    // The container runtime puts the time, the stream and a flag before each line.
    return text.toString().replaceAll("(?m)^\\S+ std(out|err) [FP] ", "");
  }

  /** Writes one file for each pod name, and closes the logs. */
  synchronized void saveLogs(Path dir) throws IOException {
    Files.createDirectories(dir);
    for (String pod : namesByUid.values()) {
      Files.writeString(dir.resolve(pod + ".log"), logs(pod));
    }
    for (var log : logs.values()) {
      log.file().close();
    }
    logs.clear();
  }
}
