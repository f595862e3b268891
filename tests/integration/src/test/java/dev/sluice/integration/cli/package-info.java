// SPDX-License-Identifier: Apache-2.0
/** Tests the packaged distribution: its commands, deployment files and web dashboard. */
@NullMarked
package dev.sluice.integration.cli;

import org.jspecify.annotations.NullMarked;
