// SPDX-License-Identifier: Apache-2.0
/** Passes the listening sockets of a running proxy to a new process on the same host. */
@NullMarked
package dev.sluice.proxy.takeover;

import org.jspecify.annotations.NullMarked;
