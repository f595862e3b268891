/** What several built-in filters need in order to modify Kafka's messages. */
@NullMarked
package dev.sluice.filters.message;

import org.jspecify.annotations.NullMarked;
