package dev.sluice.kubernetes;

/** Annotation and label keys that Sluice reads from pods and their owners. */
final class Annotations {

  /** Strimzi annotation; {@code true} requests a restart. */
  static final String MANUAL_ROLL = "strimzi.io/manual-rolling-update";

  /** Requests a restart. The value is a timestamp or a free-form reason. */
  static final String RESTART = "sluice.dev/restart";

  /** Locates the desired config, as {@code configmap/NAME/KEY} or {@code secret/NAME/KEY}. */
  static final String CONFIGURATION = "sluice.dev/configuration";

  /** Strimzi annotation that holds a pod's current or desired revision. */
  static final String STRIMZI_REVISION = "strimzi.io/revision";

  /** Strimzi annotation; {@code true} on a Kafka resource pauses its reconciliation. */
  static final String PAUSED = "strimzi.io/pause-reconciliation";

  /** Kubernetes label that holds the StatefulSet revision a pod was created from. */
  static final String STATEFUL_SET_REVISION = "controller-revision-hash";

  private Annotations() {}
}
