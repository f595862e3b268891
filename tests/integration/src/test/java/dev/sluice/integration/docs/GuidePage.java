package dev.sluice.integration.docs;

import dev.sluice.app.guide.MarkdownCodeBlock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The shell commands of a documentation page and their expected output, in page order. */
record GuidePage(List<CommandExample> examples) {

  /**
   * A documented command.
   *
   * @param expectedOutput the documented output lines, or an empty list if the page shows none
   */
  record CommandExample(String command, List<String> expectedOutput) {

    /** Parses a command line, removing any trailing comment. */
    private static CommandExample parse(String line) {
      return new CommandExample(line.replaceAll("\\s+#\\s.*", "").strip(), new ArrayList<>());
    }
  }

  static GuidePage read(String name) {
    var examples = new ArrayList<CommandExample>();
    blocks(name).forEach(block -> examples.addAll(parseExamples(block)));
    return new GuidePage(examples);
  }

  /** Returns the fenced code blocks of a page in order. */
  static List<MarkdownCodeBlock> blocks(String name) {
    return MarkdownCodeBlock.parse(Path.of("../..").resolve(name));
  }

  /**
   * Returns the commands of an {@code sh} or {@code console} block, or an empty list for other
   * blocks.
   */
  static List<CommandExample> parseExamples(MarkdownCodeBlock block) {
    var examples = new ArrayList<CommandExample>();
    switch (block.language()) {
      case "sh" ->
          block
              .joinContinuationLines()
              .lines()
              .filter(line -> !line.isBlank())
              .map(CommandExample::parse)
              .forEach(examples::add);
      case "console" ->
          block.joinContinuationLines().lines().forEach(line -> parseConsoleLine(line, examples));
      default -> {}
    }
    return examples;
  }

  private static void parseConsoleLine(String line, List<CommandExample> examples) {
    if (line.startsWith("$ ")) {
      examples.add(CommandExample.parse(line.substring(2)));
    } else if (!line.equals("...")) {
      examples.getLast().expectedOutput().add(line);
    }
  }

  /** Masks output that varies between runs, such as numbers, column widths and drain outcomes. */
  static String normalize(String line) {
    return line.strip()
        .replaceAll("\\d[-\\d]*T[\\d:.]+Z", "#")
        .replaceAll("\\d+(\\.\\d+)*", "#")
        .replaceAll("from \\S*/", "from ")
        .replaceAll("process # \\([a-z-]+\\)", "process #")
        .replaceAll("connections? in #s:.*", "connections in #s")
        .replaceAll("virtual clusters? affected", "virtual clusters affected")
        .replaceAll("\\s+", " ");
  }
}
