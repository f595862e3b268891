// SPDX-License-Identifier: Apache-2.0
/** Shows on real Kafka each behavior that a safety rule or a verdict of the roller relies on. */
@NullMarked
package dev.sluice.integration.roller.belief;

import org.jspecify.annotations.NullMarked;
