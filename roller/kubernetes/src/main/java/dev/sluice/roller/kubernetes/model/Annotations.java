// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

/** Annotation and label keys that Sluice reads from pods and their owners. */
public final class Annotations {

  /** Strimzi annotation; {@code true} requests a restart. */
  public static final String MANUAL_ROLLING_UPDATE = "strimzi.io/manual-rolling-update";

  /** Requests a restart. The value is a timestamp or a free-form reason. */
  public static final String RESTART = "sluice.dev/restart";

  /** On the ConfigMap of the journal, asks {@code roll serve} to try once more after a halt. */
  public static final String RETRY = "sluice.dev/retry";

  /** Like {@link #RETRY}, and also accepts the failures whose IDs it lists, separated by commas. */
  public static final String WAIVE = "sluice.dev/waive";

  /** On the ConfigMap of the journal, pauses the roll unless its value is {@code false}. */
  public static final String PAUSE = "sluice.dev/pause";

  /** {@code true} on a pod makes the eviction webhook allow its eviction without any check. */
  public static final String ALLOW_EVICTION = "sluice.dev/allow-eviction";

  /** Identifies an Eviction as that of a roll. The value is the token of its approval. */
  public static final String APPROVAL = "sluice.dev/approval";

  /** Locates the desired config, as {@code configmap/NAME/KEY} or {@code secret/NAME/KEY}. */
  public static final String CONFIGURATION = "sluice.dev/configuration";

  /** Strimzi annotation that holds a pod's current or desired revision. */
  public static final String STRIMZI_REVISION = "strimzi.io/revision";

  /** Strimzi annotation; {@code true} on a Kafka resource pauses its reconciliation. */
  public static final String PAUSE_RECONCILIATION = "strimzi.io/pause-reconciliation";

  /** Kubernetes label that holds the StatefulSet revision a pod was created from. */
  public static final String STATEFUL_SET_REVISION = "controller-revision-hash";

  private Annotations() {}
}
