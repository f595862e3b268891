package dev.sluice.roller.cluster;

import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigKeyInfo;
import dev.sluice.planner.config.ConfigUpdateMode;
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

  /**
   * Returns whether a key can be compared and updated without a restart. Sensitive values cannot be
   * compared.
   */
  public static boolean isDynamicallyUpdatable(ConfigKeyCatalog catalog, String key) {
    ConfigKeyInfo info = catalog.keys().get(key);
    return info != null
        && info.updateMode() != ConfigUpdateMode.READ_ONLY
        && info.valueType() != ConfigKeyInfo.ValueType.SECRET;
  }
}
