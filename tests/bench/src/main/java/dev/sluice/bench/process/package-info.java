// SPDX-License-Identifier: Apache-2.0
/** Configures, starts and monitors the broker and the proxies. */
@NullMarked
package dev.sluice.bench.process;

import org.jspecify.annotations.NullMarked;
