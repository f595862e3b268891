package dev.sluice.kubernetes;

/** The kinds of pod owners that report revisions. */
final class OwnerKinds {

  static final String STATEFUL_SET = "StatefulSet";
  static final String STRIMZI_GROUP = "core.strimzi.io";
  static final String STRIMZI_POD_SET = "StrimziPodSet";

  private OwnerKinds() {}
}
