// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which listeners of a virtual cluster are open, including retired listeners that clients
 * may still have in their metadata.
 */
@NullMarked
package dev.sluice.proxy.lifecycle.listener;

import org.jspecify.annotations.NullMarked;
