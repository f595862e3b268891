// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A filter result that forwards a message.
 *
 * @param body the original message, or a replacement of the same API and direction
 */
public record Forward(ApiMessage body) implements RequestFilterResult, ResponseFilterResult {}
