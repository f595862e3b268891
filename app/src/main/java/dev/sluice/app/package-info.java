// SPDX-License-Identifier: Apache-2.0
/** The entry point of the {@code sluice} executable. */
@NullMarked
package dev.sluice.app;

import org.jspecify.annotations.NullMarked;
