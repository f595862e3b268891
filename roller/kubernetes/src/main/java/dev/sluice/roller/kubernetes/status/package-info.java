// SPDX-License-Identifier: Apache-2.0
/** Records the outcomes of {@code roll serve}, and lets a pipeline wait for them. */
@NullMarked
package dev.sluice.roller.kubernetes.status;

import org.jspecify.annotations.NullMarked;
