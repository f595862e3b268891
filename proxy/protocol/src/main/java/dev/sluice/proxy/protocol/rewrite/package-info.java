// SPDX-License-Identifier: Apache-2.0
/** Rewrites broker addresses, supported API versions and throttle times in responses. */
@NullMarked
package dev.sluice.proxy.protocol.rewrite;

import org.jspecify.annotations.NullMarked;
