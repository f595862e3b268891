/** PLACEHOLDER. */
@NullMarked
package dev.sluice.planner.policy;

import org.jspecify.annotations.NullMarked;
