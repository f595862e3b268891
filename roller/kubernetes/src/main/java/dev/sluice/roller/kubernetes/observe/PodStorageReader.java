// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo.Source;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Identifies the volume that holds a log directory of a pod. Thread-safe. */
public final class PodStorageReader {

  private static final VolumeMountInfo CONTAINER_FILE_SYSTEM =
      new VolumeMountInfo("/", "", new Source.Ephemeral());

  private static final Logger LOG = LoggerFactory.getLogger(PodStorageReader.class);

  private final NamespacedApi api;
  private final AtomicBoolean warned = new AtomicBoolean();

  public PodStorageReader(NamespacedApi api) {
    this.api = api;
  }

  /** Includes the path within the volume, because another {@code subPath} has other data. */
  public Optional<String> storageId(PodInfo pod, String logDir) throws IOException {
    Path dir = Path.of(logDir).normalize();
    VolumeMountInfo mount = findMount(pod.kafkaMounts(), dir);
    Optional<String> volume =
        switch (mount.source()) {
          case Source.Claim(String name) -> claimId(name);
          case Source.Ephemeral _ -> Optional.of("pod " + pod.uid());
          case Source.HostPath _, Source.Unknown _ -> Optional.empty();
        };
    Path pathInVolume = Path.of("/", mount.subPath()).resolve(mountPoint(mount).relativize(dir));
    return volume.map(id -> id + ":" + pathInVolume);
  }

  private static VolumeMountInfo findMount(List<VolumeMountInfo> mounts, Path dir) {
    return mounts.stream()
        .filter(mount -> dir.startsWith(mountPoint(mount)))
        .max(Comparator.comparingInt(mount -> mountPoint(mount).getNameCount()))
        .orElse(CONTAINER_FILE_SYSTEM);
  }

  /** Kubernetes accepts a relative mount path. */
  private static Path mountPoint(VolumeMountInfo mount) {
    return Path.of("/", mount.mountPath()).normalize();
  }

  private Optional<String> claimId(String name) throws IOException {
    try {
      PersistentVolumeClaim claim = api.get(PersistentVolumeClaim.class, name).orElse(null);
      if (claim == null || ResourceMapper.nullToEmpty(claim.getSpec().getVolumeName()).isEmpty()) {
        throw new IOException("PersistentVolumeClaim " + name + " is missing or not bound");
      }
      return Optional.of(
          "claim %s on %s"
              .formatted(claim.getMetadata().getUid(), claim.getSpec().getVolumeName()));
    } catch (KubernetesApiException e) {
      if (e.statusCode() != KubernetesApiException.FORBIDDEN) {
        throw e;
      }
      if (!warned.getAndSet(true)) {
        LOG.atWarn().addKeyValue("reason", e.getMessage()).log("Cannot identify the pods' volumes");
      }
      return Optional.empty();
    }
  }
}
