// SPDX-License-Identifier: Apache-2.0
/** Tests rolling restarts of Kafka pods through the Kubernetes API. */
@NullMarked
package dev.sluice.integration.kubernetes;

import org.jspecify.annotations.NullMarked;
