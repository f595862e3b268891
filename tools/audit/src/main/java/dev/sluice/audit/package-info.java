// SPDX-License-Identifier: Apache-2.0
/**
 * Runs Kafka clients against a bootstrap address and verifies the records that they produce and
 * consume.
 *
 * <p>{@link dev.sluice.audit.Audit} creates topics, starts the clients and advances through the
 * audit phases on the caller's thread. After the load stops, it reads every topic from the
 * beginning and compares the contents with each client's ledger.
 *
 * <p>The clients are unmodified. The audit observes only their results, exceptions and logs.
 */
@NullMarked
package dev.sluice.audit;

import org.jspecify.annotations.NullMarked;
