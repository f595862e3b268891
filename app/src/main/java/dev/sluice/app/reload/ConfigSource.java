package dev.sluice.app.reload;

import java.time.Instant;

/**
 * The origin of the active configuration.
 *
 * @param source a file path, {@code request body} or {@code built in}
 * @param reload the reload that applied it, or 0 for the startup configuration
 * @param complete whether it was applied to every virtual cluster
 */
public record ConfigSource(String source, Instant since, long reload, boolean complete) {}
