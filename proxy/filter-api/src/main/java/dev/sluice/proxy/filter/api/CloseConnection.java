// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

/**
 * A filter result that closes the client connection.
 *
 * @param reason the reason to log
 */
public record CloseConnection(String reason) implements RequestFilterResult, ResponseFilterResult {}
