// SPDX-License-Identifier: Apache-2.0
/**
 * The Java producers, consumers and Streams application that run in the audit's JVM, and the
 * consumer that verifies the topics.
 */
@NullMarked
package dev.sluice.audit.client.jvm;

import org.jspecify.annotations.NullMarked;
