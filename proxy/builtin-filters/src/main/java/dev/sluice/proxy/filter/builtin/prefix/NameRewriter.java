// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Adds and strips the prefix in one family of APIs, and ignores the messages of all others. {@code
 * NameFieldCoverageTest} checks that the rewriters cover every name in Kafka's specifications.
 */
interface NameRewriter {

  /**
   * Adds the prefix to a request in place.
   *
   * @return a short-circuit response, or null to forward the request
   */
  @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context);

  /** Strips the prefix from a response in place, and removes what belongs to other tenants. */
  void rewriteResponse(ApiMessage response, FilterContext context);
}
