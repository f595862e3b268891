// SPDX-License-Identifier: Apache-2.0
/** Applies a new configuration to a running proxy. {@code Reload} is the place to start reading. */
@NullMarked
package dev.sluice.proxy.runtime.reload;

import org.jspecify.annotations.NullMarked;
