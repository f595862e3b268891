/** What a roll is doing to one node, and what the node must have again afterward. */
@NullMarked
package dev.sluice.planner.change;

import org.jspecify.annotations.NullMarked;
