/** Sends requests to one particular Kafka node, for the roller and the switchover command. */
@NullMarked
package dev.sluice.connections;

import org.jspecify.annotations.NullMarked;
