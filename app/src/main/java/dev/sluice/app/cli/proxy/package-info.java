// SPDX-License-Identifier: Apache-2.0
/** The commands that run and manage a proxy, and their output formats. */
@NullMarked
package dev.sluice.app.cli.proxy;

import org.jspecify.annotations.NullMarked;
