// SPDX-License-Identifier: Apache-2.0
/** A fuzzer that attacks one tenant from another, through the proxy and on a real broker. */
@NullMarked
package dev.sluice.integration.tenant;

import org.jspecify.annotations.NullMarked;
