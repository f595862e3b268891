// SPDX-License-Identifier: Apache-2.0
/**
 * Access to the API server (Kubernetes 1.20 or later), with paging, throttling and error mapping.
 */
@NullMarked
package dev.sluice.roller.kubernetes.client;

import org.jspecify.annotations.NullMarked;
