// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.JaasUtils;

/** The JVM's JAAS file, which a client uses if it has no {@code sasl.jaas.config}. */
public final class JaasFile {

  private static final Pattern LINE_NUMBER = Pattern.compile("\\bLine (\\d+)");

  private JaasFile() {}

  /** Describes why the file cannot be used. The JDK's own message would quote the file. */
  public static String describeFailure(Throwable failure) {
    String file = System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);
    if (file == null) {
      return "no JAAS file is named. To name one, put -D%s=FILE into JAVA_OPTS, because Sluice does not read KAFKA_OPTS"
          .formatted(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);
    }
    String message = String.valueOf(SecretFilter.rootCause(failure).getMessage());
    if (message.startsWith("Could not find a 'KafkaClient' entry")) {
      return "the JAAS file " + file + " has no section KafkaClient";
    }
    if (message.contains(" is not allowed")) {
      return "the JAAS file " + file + " names a login module that Kafka does not allow";
    }
    // The JDK also accepts a URL, and "=" before it (ConfigFile.Spi.init).
    if (!Files.isReadable(Path.of(file.replaceFirst("^=?(file:)?", "")))) {
      return "the JAAS file " + file + " is missing or unreadable";
    }
    var line = LINE_NUMBER.matcher(message);
    return "the JAAS file %s is invalid%s. Check the quotes, and the semicolons after the last option and the closing brace"
        .formatted(file, line.find() ? " at line " + line.group(1) : "");
  }
}
