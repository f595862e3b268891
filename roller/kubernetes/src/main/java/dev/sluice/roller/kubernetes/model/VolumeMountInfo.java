// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

/**
 * A volume that the Kafka container mounts.
 *
 * @param subPath the directory of the volume that is mounted; empty for its root
 */
public record VolumeMountInfo(String mountPath, String subPath, Source source) {

  /** What holds the data of a volume. */
  public sealed interface Source {

    record Claim(String name) implements Source {}

    /** The data is deleted with the pod. */
    record Ephemeral() implements Source {}

    /**
     * A directory of the pod's node that Kafka can write to. Any disk or none may be mounted there.
     */
    record HostPath() implements Source {}

    /** The pod does not say. */
    record Unknown() implements Source {}
  }
}
