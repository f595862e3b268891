// SPDX-License-Identifier: Apache-2.0
/**
 * The interface of an audited client, and shared support for threads, rate limiting and log
 * capture.
 */
@NullMarked
package dev.sluice.audit.client;

import org.jspecify.annotations.NullMarked;
