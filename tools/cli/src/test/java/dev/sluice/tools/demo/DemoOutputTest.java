// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.Terminal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class DemoOutputTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final StringWriter text = new StringWriter();
  private final PrintWriter writer = new PrintWriter(text);

  @Test
  void shouldHideDetailsUntilRequested() throws Exception {
    var output = runStep(false);
    assertThat(text.toString()).matches("Draining \\.{3,}\n");

    output.printBufferedDetails();
    assertThat(text.toString()).contains("3 connections");
  }

  @Test
  void shouldPrintDetailsOnceWhenVerbose() throws Exception {
    runStep(true).printBufferedDetails();

    assertThat(text.toString()).isEqualTo("Draining ...\n3 connections\n");
  }

  @Test
  void shouldShowProgressOnOneLine() {
    try (var _ = new ProgressDots(writer, "Waiting")) {
      await().atMost(TIMEOUT).until(() -> text.toString().startsWith("Waiting ...."));
    }

    assertThat(text.toString()).hasLineCount(1).endsWith("\n");
  }

  @Test
  void shouldBreakLongTextBetweenWords() {
    var output = new DemoOutput(new Terminal(writer, writer, false), false);

    output.printIndented("x".repeat(90) + " and more words");

    assertThat(text.toString().lines())
        .containsExactly("  " + "x".repeat(90) + " and", "    more words");
  }

  private DemoOutput runStep(boolean verbose) throws Exception {
    var output = new DemoOutput(new Terminal(writer, writer, false), verbose);
    output.withProgress("Draining", () -> output.details().err().append("3 connections\n"));
    return output;
  }
}
