// SPDX-License-Identifier: Apache-2.0
/** Keeps or closes a connection when its generation ends. */
@NullMarked
package dev.sluice.proxy.runtime.connection.quiesce;

import org.jspecify.annotations.NullMarked;
