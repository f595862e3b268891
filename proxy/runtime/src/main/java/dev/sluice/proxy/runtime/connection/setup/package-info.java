// SPDX-License-Identifier: Apache-2.0
/**
 * The stages before forwarding: connection limits, authentication and the verification of the
 * broker.
 */
@NullMarked
package dev.sluice.proxy.runtime.connection.setup;

import org.jspecify.annotations.NullMarked;
