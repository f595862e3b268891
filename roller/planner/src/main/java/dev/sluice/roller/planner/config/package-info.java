// SPDX-License-Identifier: Apache-2.0
/**
 * Compares a node's desired and current configuration and determines which changes need a restart.
 */
@NullMarked
package dev.sluice.roller.planner.config;

import org.jspecify.annotations.NullMarked;
