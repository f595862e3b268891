// SPDX-License-Identifier: Apache-2.0
/** Issues certificates for local clusters and tests. */
@NullMarked
package dev.sluice.localcluster.tls;

import org.jspecify.annotations.NullMarked;
