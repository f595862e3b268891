// SPDX-License-Identifier: Apache-2.0
/** Watches and reloads the configuration of a running proxy, and records the results. */
@NullMarked
package dev.sluice.app.proxy.reload;

import org.jspecify.annotations.NullMarked;
