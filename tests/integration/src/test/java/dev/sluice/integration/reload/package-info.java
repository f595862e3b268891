// SPDX-License-Identifier: Apache-2.0
/** Tests reloads and virtual cluster restarts, and measures their impact on clients. */
@NullMarked
package dev.sluice.integration.reload;

import org.jspecify.annotations.NullMarked;
