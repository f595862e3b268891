// SPDX-License-Identifier: Apache-2.0
@NullMarked
package dev.sluice.roller.kubernetes;

import org.jspecify.annotations.NullMarked;
