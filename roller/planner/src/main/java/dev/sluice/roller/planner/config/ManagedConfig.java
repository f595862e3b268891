// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

/**
 * A per-broker dynamic config that Sluice set. Kafka does not record who set a config, so one that
 * has any other value belongs to the operator.
 */
public record ManagedConfig(String key, String value) {}
