// SPDX-License-Identifier: Apache-2.0
/** Modifies the arrays and topic IDs in Kafka's messages. */
@NullMarked
package dev.sluice.proxy.filter.builtin.message;

import org.jspecify.annotations.NullMarked;
