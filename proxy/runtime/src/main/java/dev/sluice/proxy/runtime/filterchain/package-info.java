// SPDX-License-Identifier: Apache-2.0
/**
 * Runs filter chains on decoded requests and responses, and provides the Kafka client that filters
 * use for their own requests.
 */
@NullMarked
package dev.sluice.proxy.runtime.filterchain;

import org.jspecify.annotations.NullMarked;
