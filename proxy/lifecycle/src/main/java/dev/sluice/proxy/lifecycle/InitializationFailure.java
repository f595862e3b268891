// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.time.Instant;

/**
 * Describes why a generation failed to initialize.
 *
 * @param at the time of the failure
 * @param attempt the failed attempt, starting at 1
 * @param code a short identifier for alerts, such as {@code port_busy}
 * @param cause a human-readable message; must not contain secrets
 */
public record InitializationFailure(
    Instant at, int generation, int attempt, String code, String cause) {}
