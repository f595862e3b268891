// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.guide;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A fenced code block in the documentation.
 *
 * @param language the info string, such as {@code yaml} or {@code console}
 */
public record MarkdownCodeBlock(Path page, int line, String language, String text) {

  private static final Path ROOT = Path.of("..");
  private static final Pattern FENCED =
      Pattern.compile("^```([^\\n]*)\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  /** Returns the blocks of all user-facing pages. */
  static List<MarkdownCodeBlock> all() {
    return pages().stream().flatMap(page -> parse(page).stream()).toList();
  }

  static List<Path> pages() {
    return Stream.of(
            Stream.of(
                    "README.md",
                    "CONTRIBUTING.md",
                    "deploy/monitoring/README.md",
                    "docs/reference/audit-log.md",
                    "docs/reference/client-errors.md",
                    "docs/reference/config-changes.md",
                    "docs/reference/hooks.md",
                    "docs/reference/own-commands.md",
                    "docs/reference/proxy-status.md",
                    "docs/reference/node-checks.md",
                    "docs/reference/safety-rules.md")
                .map(ROOT::resolve),
            pagesIn("docs"),
            guidePages().stream())
        .flatMap(pages -> pages)
        .toList();
  }

  /** Returns the task-oriented pages. */
  static List<Path> guidePages() {
    return Stream.concat(pagesIn("docs/proxy"), pagesIn("docs/roller")).toList();
  }

  private static Stream<Path> pagesIn(String directory) {
    try (var files = Files.list(ROOT.resolve(directory))) {
      return files.filter(page -> page.toString().endsWith(".md")).sorted().toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String read(Path page) {
    try {
      return Files.readString(page);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the blocks of one page in order. */
  public static List<MarkdownCodeBlock> parse(Path page) {
    var text = read(page);
    return FENCED
        .matcher(text)
        .results()
        .map(
            match ->
                new MarkdownCodeBlock(
                    page,
                    (int) text.substring(0, match.start()).lines().count() + 1,
                    match.group(1),
                    match.group(2)))
        .toList();
  }

  /** Returns the text with backslash-continued lines joined. */
  public String joinContinuationLines() {
    return text.replaceAll("\\\\\n\\s*", " ");
  }

  /** Returns the shell commands in the block. */
  List<String> commands() {
    return switch (language) {
      case "console" ->
          joinContinuationLines()
              .lines()
              .filter(line -> line.startsWith("$ "))
              .map(line -> line.substring(2))
              .toList();
      case "sh" -> joinContinuationLines().lines().filter(line -> !line.isBlank()).toList();
      default -> List.of();
    };
  }

  @Override
  public String toString() {
    return page + ":" + line;
  }
}
