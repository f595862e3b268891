// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.io.InputStream;
import org.apache.kafka.common.record.internal.BaseRecords;

/**
 * The records of one partition as an {@link InlineFilter} sees them, still in the proxy's network
 * buffers.
 */
public interface RecordsView extends BaseRecords {

  /**
   * Returns the record batches in wire format. The stream need not be closed.
   *
   * <p>Skipping is cheap. Reading counts toward the connection's share of the event loop, beyond
   * which the stream throws an unchecked exception and the message goes to a filter thread. The
   * stream throws {@link IllegalStateException} on another thread, or once the message has left the
   * filters, because the buffers are reused.
   */
  InputStream open();
}
