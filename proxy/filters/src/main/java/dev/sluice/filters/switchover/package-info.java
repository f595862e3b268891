/**
 * Makes the target cluster of a switchover look like the source, by translating offsets, leader
 * epochs and topic IDs.
 */
@NullMarked
package dev.sluice.filters.switchover;

import org.jspecify.annotations.NullMarked;
