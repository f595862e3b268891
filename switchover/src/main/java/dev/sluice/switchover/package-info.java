/**
 * Checks and carries out the move of a virtual cluster to another Kafka cluster. All methods block.
 */
@NullMarked
package dev.sluice.switchover;

import org.jspecify.annotations.NullMarked;
