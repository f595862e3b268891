package dev.sluice.proxy;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import java.time.Duration;
import java.time.Instant;

/**
 * The result of a drain or generation switch.
 *
 * @param way the switch mode; {@code DRAIN} for any drain, regardless of its purpose
 * @param generation the drained generation
 * @param connections the number of connections at the start
 * @param counted the results of all connections, including force-closed ones
 */
public record DrainReport(
    Way way,
    int generation,
    Instant since,
    Duration took,
    int connections,
    QuiesceReport counted) {}
