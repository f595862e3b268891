// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.http.Context;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Parses the query of a request that has only {@linkplain QueryParameters#flag flags}. */
public final class QueryFlags {
  private QueryFlags() {}

  /**
   * Returns the flags that are true. Fails with 400 for an invalid value or any other parameter.
   */
  public static Set<String> parse(Context ctx, String... supported) {
    var parameters = new QueryParameters(ctx.queryParamMap(), supported);
    return Stream.of(supported).filter(parameters::flag).collect(Collectors.toSet());
  }
}
