// SPDX-License-Identifier: Apache-2.0
/** Parses and validates the proxy's configuration file. */
@NullMarked
package dev.sluice.app.proxy.config;

import org.jspecify.annotations.NullMarked;
