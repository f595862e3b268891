// SPDX-License-Identifier: Apache-2.0
/** The command line of the tools archive. */
@NullMarked
package dev.sluice.tools;

import org.jspecify.annotations.NullMarked;
