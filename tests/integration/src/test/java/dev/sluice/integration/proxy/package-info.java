// SPDX-License-Identifier: Apache-2.0
/** Tests client compatibility, record delivery, drains and shutdown of the proxy. */
@NullMarked
package dev.sluice.integration.proxy;

import org.jspecify.annotations.NullMarked;
