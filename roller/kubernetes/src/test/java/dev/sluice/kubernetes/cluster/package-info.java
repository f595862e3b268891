/** A Kubernetes cluster for tests, with a real control plane and a kubelet without containers. */
@NullMarked
package dev.sluice.kubernetes.cluster;

import org.jspecify.annotations.NullMarked;
