// SPDX-License-Identifier: Apache-2.0
/** Assembles a proxy process from the runtime, the reloader and the management server. */
@NullMarked
package dev.sluice.app.proxy;

import org.jspecify.annotations.NullMarked;
