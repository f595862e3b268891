// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import org.jspecify.annotations.Nullable;

/**
 * The header of a Kafka request.
 *
 * @param apiKey the API key
 * @param apiVersion the API version
 * @param correlationId the correlation ID chosen by the client
 * @param clientId the client ID, or null if the client sent none
 */
public record RequestHeader(
    short apiKey, short apiVersion, int correlationId, @Nullable String clientId) {}
