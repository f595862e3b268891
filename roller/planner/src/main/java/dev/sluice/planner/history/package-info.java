/** PLACEHOLDER. */
@NullMarked
package dev.sluice.planner.history;

import org.jspecify.annotations.NullMarked;
