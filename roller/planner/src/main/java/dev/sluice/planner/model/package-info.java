/** PLACEHOLDER. */
@NullMarked
package dev.sluice.planner.model;

import org.jspecify.annotations.NullMarked;
