/** The clients of the two Kafka clusters, of the mirror and of the proxy instances. */
@NullMarked
package dev.sluice.switchover.command.client;

import org.jspecify.annotations.NullMarked;
