// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.Sluice;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

class ConsoleLogOutputTest {

  private static final String SECRET = "secret-0123456789abcdef0123456789abcdef";

  private static final String HOSTILE = "a\r\nFORGED\u001b[2K\u007f\u0085\u009b\u2028\u2029\u202e";
  private static final String UNSAFE = "[\\x1b\\x7f\\x85\\x9b\\u2028\\u2029\\u202e]";

  private final ObjectMapper mapper = new ObjectMapper();

  @TempDir private Path dir;

  @Test
  void shouldWriteZonedTimestampAndEscapedValuesUntilRedirectionIsClosed() {
    var log = LoggerFactory.getLogger(ConsoleLogOutputTest.class);
    var text = new StringWriter();

    try (var _ = ConsoleLogOutput.redirectTo(new PrintWriter(text))) {
      log.atWarn().addKeyValue("clientId", "a\" b\nc").addKeyValue("path", "/x").log("Rejected");
    }
    log.warn("Back on the console");

    assertThat(text.toString())
        .containsPattern("(?m)^\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{3}(Z|[+-]\\d\\d:\\d\\d) WARN ")
        .contains("Rejected clientId=\"a\\\" b\\nc\" path=\"/x\"\n")
        .doesNotContain("Back on the console");
  }

  @Test
  void shouldEscapeMessageValuesAndExceptionsInText() {
    var failure = new IOException(HOSTILE, new IllegalStateException(HOSTILE));
    failure.addSuppressed(new IllegalArgumentException(HOSTILE));
    var text = new StringWriter();
    try (var _ = ConsoleLogOutput.redirectTo(new PrintWriter(text))) {
      LoggerFactory.getLogger(ConsoleLogOutputTest.class)
          .atWarn()
          .addKeyValue("clientId", HOSTILE)
          .setCause(failure)
          .log("Closed {}", HOSTILE);
    }
    assertThat(text.toString().lines().filter(line -> line.contains("FORGED")))
        .hasSize(4)
        .allMatch(line -> line.contains("a\\r\\nFORGED"))
        .noneMatch(line -> line.matches("(?s).*" + UNSAFE + ".*"));
    assertThat(text.toString())
        .contains("\nCaused by: java.lang.IllegalStateException: a", "\n\tat ");
  }

  @Test
  void shouldEscapeMessageValuesAndExceptionsInJson() throws IOException {
    var logger = new LoggerContext().getLogger("test");
    var event = new LoggingEvent("", logger, Level.WARN, HOSTILE, new IOException(HOSTILE), null);
    event.addKeyValuePair(new KeyValuePair("clientId", HOSTILE));

    var line = new String(new JsonLogEncoder().encode(event), StandardCharsets.UTF_8);

    assertThat(line).endsWith("}\n").hasLineCount(1).doesNotContainPattern(UNSAFE);
    for (var path : List.of("/formattedMessage", "/kvpList/0/clientId", "/throwable/message")) {
      assertThat(mapper.readTree(line).at(path).asText()).isEqualTo(HOSTILE);
    }
  }

  @Test
  void shouldWriteAuditRecordsAtAnyLogLevel() {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    assertThat(context.getLogger("dev.sluice.AuditLog").getLevel()).isEqualTo(Level.INFO);
  }

  @Test
  void shouldOmitRawArgumentsMdcAndContextFromJson() throws IOException {
    var context = new LoggerContext();
    context.putProperty("password", SECRET);
    var event =
        new LoggingEvent(
            "",
            context.getLogger("test"),
            Level.WARN,
            "Closed {}",
            new IOException("a\nb"),
            new Object[] {"orders", SECRET});
    event.setMDCPropertyMap(Map.of("token", SECRET));
    event.addKeyValuePair(new KeyValuePair("clientId", "a\"\nb"));

    var json = mapper.readTree(new JsonLogEncoder().encode(event));

    assertThat(json.toString()).doesNotContain(SECRET);
    assertThat(json.path("formattedMessage").asText()).isEqualTo("Closed orders");
    assertThat(json.at("/kvpList/0/clientId").asText()).isEqualTo("a\"\nb");
    assertThat(json.at("/throwable/message").asText()).isEqualTo("a\nb");
    assertThat(Instant.parse(json.path("timestamp").asText())).isEqualTo(event.getInstant());
  }

  @Test
  @Tag("integration")
  void shouldLogJsonAndWarnWhenProxyInheritsIgnoredSighup() throws Exception {
    var log = dir.resolve("proxy.log");
    var proxy = startProxyIgnoringSighup(log);
    try {
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> assertThat(Files.readString(log)).contains("SIGHUP is ignored"));
    } finally {
      proxy.destroyForcibly().waitFor();
    }

    for (var line : Files.readAllLines(log)) {
      assertThat(mapper.readTree(line).has("timestamp")).as(line).isTrue();
      assertThat(line).doesNotContain(SECRET);
    }
  }

  private Process startProxyIgnoringSighup(Path log) throws IOException {
    Files.writeString(dir.resolve("token"), SECRET);
    var config =
        """
        management: { port: 0, tokenFile: token }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways:
              - name: local
                portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodePortCount: 3 }
        """
            .formatted(LoopbackPorts.consecutive(4));
    var builder =
        new ProcessBuilder(
            "/bin/sh",
            "-c",
            "trap '' HUP; exec \"$@\"",
            "sh",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Sluice.class.getName(),
            "proxy",
            "--log-format=json",
            "-c",
            Files.writeString(dir.resolve("proxy.yaml"), config).toString());
    builder.environment().put("SLUICE_LOG_LEVEL", "DEBUG");
    // The JVM announces these variables on standard error.
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().remove("JDK_JAVA_OPTIONS");
    return builder.redirectError(log.toFile()).start();
  }
}
