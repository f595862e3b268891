/**
 * Plans and coordinates configuration reloads.
 *
 * <p>{@code ReloadPlanner} compares the requested configuration with the running one. {@code
 * ReloadStateMachine} takes the plan through preparation, commit and switch, using the lifecycle
 * transitions that {@code ReloadEventMapper} translates. {@code ReloadQueue} runs one reload at a
 * time and keeps only the newest pending request.
 */
@NullMarked
package dev.sluice.lifecycle.reload;

import org.jspecify.annotations.NullMarked;
