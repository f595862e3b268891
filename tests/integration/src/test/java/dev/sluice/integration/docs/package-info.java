// SPDX-License-Identifier: Apache-2.0
/** Runs the commands and configurations in the guides against real clusters. */
@NullMarked
package dev.sluice.integration.docs;

import org.jspecify.annotations.NullMarked;
