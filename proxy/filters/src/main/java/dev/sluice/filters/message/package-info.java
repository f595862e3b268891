/** Modifies the arrays and topic IDs in Kafka's messages. */
@NullMarked
package dev.sluice.filters.message;

import org.jspecify.annotations.NullMarked;
