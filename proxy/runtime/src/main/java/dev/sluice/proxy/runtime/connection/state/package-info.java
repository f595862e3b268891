// SPDX-License-Identifier: Apache-2.0
/**
 * What all parts of a client connection know about it, and the interfaces through which they report
 * upwards.
 */
@NullMarked
package dev.sluice.proxy.runtime.connection.state;

import org.jspecify.annotations.NullMarked;
