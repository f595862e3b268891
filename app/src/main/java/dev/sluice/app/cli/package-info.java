// SPDX-License-Identifier: Apache-2.0
/** The command tree, and the commands that belong to neither the proxy nor the roller. */
@NullMarked
package dev.sluice.app.cli;

import org.jspecify.annotations.NullMarked;
