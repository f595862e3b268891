// SPDX-License-Identifier: Apache-2.0
/** The HTTP client that commands use to call a running proxy or roller. */
@NullMarked
package dev.sluice.app.cli.client;

import org.jspecify.annotations.NullMarked;
