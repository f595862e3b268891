// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import java.util.List;

/**
 * Creates {@code ProduceValidation} filters, which check the size, key and headers of produced
 * records.
 */
public final class ProduceValidationFilterFactory implements FilterFactory {

  /** The maximum uncompressed size of a record, including its key, value and headers. */
  public static final Setting<Long> MAX_RECORD_SIZE =
      Setting.size(
              "maxRecordSize",
              "The maximum uncompressed size of a record, including its key, value and headers.")
          .withDefault((long) Integer.MAX_VALUE)
          .withValidator(bytes -> bytes > 0, "more than 0 bytes");

  /** Whether a record must have a key. */
  public static final Setting<Boolean> KEY_REQUIRED =
      Setting.bool("keyRequired", "Whether a record must have a key.").withDefault(false);

  /** Headers that every record must have. */
  public static final Setting<List<String>> REQUIRED_HEADERS =
      Setting.stringList("requiredHeaders", "Names of headers that every record must have.")
          .withDefault(List.of())
          .withValidator(
              names -> names.size() <= 20 && names.stream().noneMatch(String::isBlank),
              "a list of at most 20 header names");

  /** The decompression budget of one request. */
  public static final Setting<Long> MAX_DECOMPRESSED_SIZE =
      Setting.size(
              "maxDecompressedSize", "The maximum number of bytes to decompress for one request.")
          .withDefault(64L << 20)
          .withValidator(bytes -> bytes > 0, "more than 0 bytes");

  /** Called by the service loader. */
  public ProduceValidationFilterFactory() {}

  @Override
  public String type() {
    return "ProduceValidation";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(MAX_RECORD_SIZE, KEY_REQUIRED, REQUIRED_HEADERS, MAX_DECOMPRESSED_SIZE);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return new ProduceValidationFilter(
        context.virtualCluster(),
        new RecordRules(
            settings.get(MAX_RECORD_SIZE),
            settings.get(KEY_REQUIRED),
            settings.get(REQUIRED_HEADERS),
            settings.get(MAX_DECOMPRESSED_SIZE)));
  }
}
