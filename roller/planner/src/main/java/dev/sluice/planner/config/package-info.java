/**
 * Compares a node's desired and current configuration and determines which changes need a restart.
 */
@NullMarked
package dev.sluice.planner.config;

import org.jspecify.annotations.NullMarked;
