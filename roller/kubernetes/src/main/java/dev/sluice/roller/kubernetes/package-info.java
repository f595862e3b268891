// SPDX-License-Identifier: Apache-2.0
/**
 * Rolls Kafka nodes that run as Kubernetes pods. {@link
 * dev.sluice.roller.kubernetes.KubernetesRollContext} is the entry point.
 *
 * <p>Decisions are based on list requests, never on an informer cache of unknown age. Watches only
 * trigger an earlier poll.
 */
@NullMarked
package dev.sluice.roller.kubernetes;

import org.jspecify.annotations.NullMarked;
