// SPDX-License-Identifier: Apache-2.0
/** Assembles a roller from its configuration and connects it to the cluster. */
@NullMarked
package dev.sluice.app.roller;

import org.jspecify.annotations.NullMarked;
