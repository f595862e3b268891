// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import java.time.Instant;

/**
 * The origin of the active configuration.
 *
 * @param source a file path or {@code the command line}
 * @param reloadNumber the reload that applied it, or 0 for the startup configuration
 * @param fullyApplied whether it was applied to every virtual cluster
 */
public record ConfigSource(String source, Instant since, long reloadNumber, boolean fullyApplied) {}
