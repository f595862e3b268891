package dev.sluice.proxy.memory;

/**
 * What memory is reserved for. Each purpose has its own pool, because a request may be unable to
 * leave the proxy until a response has been read, and either may wait for a filter's task.
 */
public enum MemoryPurpose {
  /** A request that is buffered as a whole, and its decoded form. */
  REQUEST(4),
  /** A response that is buffered as a whole, and its decoded form. */
  RESPONSE(4),
  /** The working memory of a filter's task, such as decompression buffers. */
  FILTER_TASK(3),
  /** A request of an unauthenticated client, which must not delay those of authenticated ones. */
  AUTHENTICATION(1);

  private final int sixteenths;

  MemoryPurpose(int sixteenths) {
    this.sixteenths = sixteenths;
  }

  /** Returns this purpose's part of a budget, in bytes. */
  long shareOf(long budgetBytes) {
    return budgetBytes * sixteenths / 16;
  }
}
