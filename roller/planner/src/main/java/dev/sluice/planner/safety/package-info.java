/** PLACEHOLDER. */
@NullMarked
package dev.sluice.planner.safety;

import org.jspecify.annotations.NullMarked;
