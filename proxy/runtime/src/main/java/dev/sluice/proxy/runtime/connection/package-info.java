// SPDX-License-Identifier: Apache-2.0
/**
 * The data path: forwards requests and responses between one client and one broker. Start with
 * {@link dev.sluice.proxy.runtime.connection.ClientConnection}, which creates all other parts and
 * shows both pipelines.
 */
@NullMarked
package dev.sluice.proxy.runtime.connection;

import org.jspecify.annotations.NullMarked;
