// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Loads the bundled catalog of Kafka config keys. */
public final class ConfigKeyCatalogLoader {

  private static final String RESOURCE = "kafka-4.4.0.tsv";

  private ConfigKeyCatalogLoader() {}

  public static ConfigKeyCatalog load() {
    try (InputStream in = ConfigKeyCatalog.class.getResourceAsStream(RESOURCE)) {
      byte[] bytes = Objects.requireNonNull(in, RESOURCE).readAllBytes();
      return ConfigKeyCatalog.parse(new String(bytes, StandardCharsets.UTF_8).lines().toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
