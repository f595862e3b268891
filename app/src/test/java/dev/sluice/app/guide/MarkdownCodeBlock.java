package dev.sluice.app.guide;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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
    var pages =
        new ArrayList<>(
            Stream.of(
                    "README.md", "CONTRIBUTING.md", "deploy/monitoring/README.md", "docs/README.md")
                .map(ROOT::resolve)
                .toList());
    pages.addAll(guidePages());
    return pages;
  }

  /** Returns the task-oriented pages, which the documentation index must list. */
  static List<Path> guidePages() {
    var pages = new ArrayList<Path>();
    for (var directory : List.of("docs/proxy", "docs/roller")) {
      try (var files = Files.list(ROOT.resolve(directory))) {
        files.filter(page -> page.toString().endsWith(".md")).sorted().forEach(pages::add);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return pages;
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
