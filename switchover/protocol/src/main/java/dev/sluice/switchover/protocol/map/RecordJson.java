package dev.sluice.switchover.protocol.map;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;

/** Converts the JSON in the records of the two logs. Parsing is strict. Thread-safe. */
public final class RecordJson {

  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          // Serialize only a Java record's components, not its isXxx() methods.
          .setVisibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT);

  private RecordJson() {}

  public static String format(Object value) {
    return MAPPER.valueToTree(value).toString();
  }

  /**
   * Parses the result of {@link #format}.
   *
   * @throws IllegalArgumentException if the text has another format
   */
  public static <T> T parse(String text, Class<T> type) {
    try {
      var value = MAPPER.readValue(text, type);
      if (value == null) {
        throw new IllegalArgumentException("a record's JSON is null");
      }
      return value;
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          "a record's JSON does not have the format that this version of Sluice expects", e);
    }
  }
}
