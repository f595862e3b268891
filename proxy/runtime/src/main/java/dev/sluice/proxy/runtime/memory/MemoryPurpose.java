// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

/**
 * What memory is reserved for. Each purpose has its own pool, because a request may be unable to
 * leave the proxy until a response has been read, and either may wait for a filter's task.
 */
public enum MemoryPurpose {
  /** A request that is buffered as a whole, and its decoded form. */
  REQUEST,
  /** A response that is buffered as a whole, and its decoded form. */
  RESPONSE,
  /** The working memory of a filter's task, such as decompression buffers. */
  FILTER_TASK;

  /** Returns each purpose's part of a budget, in bytes. The rest is for streamed bytes. */
  static long shareOf(long budgetBytes) {
    return budgetBytes / 4;
  }
}
