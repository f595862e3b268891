// SPDX-License-Identifier: Apache-2.0
/** Tests filters and tenant isolation with real Kafka clients and brokers. */
@NullMarked
package dev.sluice.integration.filter;

import org.jspecify.annotations.NullMarked;
