// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A filter result that responds to a request without forwarding it.
 *
 * @param response a response of the request's API; discarded for a Produce request with {@code
 *     acks=0}
 */
public record ShortCircuit(ApiMessage response) implements RequestFilterResult {}
