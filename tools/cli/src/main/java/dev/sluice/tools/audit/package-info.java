// SPDX-License-Identifier: Apache-2.0
/** The {@code sluice audit} command. */
@NullMarked
package dev.sluice.tools.audit;

import org.jspecify.annotations.NullMarked;
