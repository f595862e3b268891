// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import dev.sluice.proxy.runtime.config.FilterConfig;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Indicates that a filter failed, timed out or asked to close the connection. */
public final class FilterException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  FilterException(FilterConfig filter, String problem, @Nullable Throwable cause) {
    this("filter '" + filter.name() + "' " + problem, cause);
  }

  public FilterException(String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
  }

  /** Removes the wrapper that dependent stages put around a failure. */
  public static Throwable unwrap(Throwable failure) {
    var cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
