/**
 * The map that translates offsets, leader epochs and topic IDs after a move, and the other payloads
 * of the two logs.
 */
@NullMarked
package dev.sluice.switchover.protocol.map;

import org.jspecify.annotations.NullMarked;
