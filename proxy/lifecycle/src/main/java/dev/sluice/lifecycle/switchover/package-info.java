/** Decides which Kafka cluster a virtual cluster serves before, during and after a switchover. */
@NullMarked
package dev.sluice.lifecycle.switchover;

import org.jspecify.annotations.NullMarked;
