// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import org.apache.kafka.common.protocol.types.ArrayOf;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Type;

/**
 * The Produce and Fetch responses in the versions that Kafka 4.0 removed (KIP-896), as
 * ProduceResponse.json and FetchResponse.json of Kafka 3.9 define them. Fields after the last
 * partition are left out.
 */
final class RemovedResponseSchemas {

  private static final Field ERROR_CODE = new Field("error_code", Type.INT16);
  private static final Field INDEX = new Field("index", Type.INT32);

  private RemovedResponseSchemas() {}

  /** Returns the schema of Produce versions 0 to 2. */
  static Schema produce(short version) {
    var baseOffset = new Field("base_offset", Type.INT64);
    if (version < 2) {
      return new Schema(topics(INDEX, ERROR_CODE, baseOffset));
    }
    var appendTime = new Field("log_append_time_ms", Type.INT64);
    return new Schema(topics(INDEX, ERROR_CODE, baseOffset, appendTime));
  }

  /** Returns the schema of Fetch versions 0 to 3. */
  static Schema fetch(short version) {
    var topics =
        topics(
            INDEX,
            ERROR_CODE,
            new Field("high_watermark", Type.INT64),
            new Field("records", Type.NULLABLE_BYTES));
    if (version == 0) {
      return new Schema(topics);
    }
    return new Schema(new Field("throttle_time_ms", Type.INT32), topics);
  }

  private static Field topics(Field... partitionFields) {
    var partitions = new Field("partitions", new ArrayOf(new Schema(partitionFields)));
    return new Field(
        "responses", new ArrayOf(new Schema(new Field("name", Type.STRING), partitions)));
  }
}
