// SPDX-License-Identifier: Apache-2.0
/** Allocates and probes the ports of a local cluster. */
@NullMarked
package dev.sluice.localcluster.ports;

import org.jspecify.annotations.NullMarked;
