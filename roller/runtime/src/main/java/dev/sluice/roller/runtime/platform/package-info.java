// SPDX-License-Identifier: Apache-2.0
/**
 * Reads the status of a node's process, and stops and starts it, with systemd or with the
 * operator's own commands.
 */
@NullMarked
package dev.sluice.roller.runtime.platform;

import org.jspecify.annotations.NullMarked;
