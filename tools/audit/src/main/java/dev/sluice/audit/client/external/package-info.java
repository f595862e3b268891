// SPDX-License-Identifier: Apache-2.0
/**
 * Runs non-Java clients as child processes, using the JSON protocol described in {@code
 * tools/audit/clients/README.md}.
 */
@NullMarked
package dev.sluice.audit.client.external;

import org.jspecify.annotations.NullMarked;
