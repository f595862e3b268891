/** State carried between decisions, such as earlier actions and the progress of restarts. */
@NullMarked
package dev.sluice.planner.history;

import org.jspecify.annotations.NullMarked;
