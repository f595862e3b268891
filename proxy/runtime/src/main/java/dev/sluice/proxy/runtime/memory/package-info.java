// SPDX-License-Identifier: Apache-2.0
/** The memory budgets of virtual clusters. ADR 0002 explains why waiting cannot deadlock. */
@NullMarked
package dev.sluice.proxy.runtime.memory;

import org.jspecify.annotations.NullMarked;
