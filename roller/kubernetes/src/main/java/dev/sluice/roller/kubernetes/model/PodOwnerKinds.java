// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

/** The kinds of pod owners that report revisions. */
public final class PodOwnerKinds {

  public static final String STATEFUL_SET = "StatefulSet";
  public static final String STRIMZI_GROUP = "core.strimzi.io";
  public static final String STRIMZI_POD_SET = "StrimziPodSet";

  private PodOwnerKinds() {}
}
