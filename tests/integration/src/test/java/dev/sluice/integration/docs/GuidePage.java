// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import dev.sluice.app.guide.MarkdownCodeBlock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The shell commands of a documentation page and their expected output, in page order. */
public record GuidePage(List<CommandExample> examples) {

  private static final String PROMPT = "$ ";
  private static final String ELLIPSIS = "...";

  /** Each page is parsed once, so that its blocks stay comparable while output is regenerated. */
  private static final Map<Path, List<MarkdownCodeBlock>> BLOCKS = new ConcurrentHashMap<>();

  /**
   * A documented command.
   *
   * @param expectedOutput the documented output lines, or an empty list if the page shows none
   * @param location where the output is documented, if the command is in a {@code console} block
   */
  public record CommandExample(
      String command, List<String> expectedOutput, Optional<OutputLocation> location) {

    public CommandExample(String command, List<String> expectedOutput) {
      this(command, expectedOutput, Optional.empty());
    }

    /** Parses a command line, removing any trailing comment. */
    private static CommandExample parse(String line, Optional<OutputLocation> location) {
      return new CommandExample(
          line.replaceAll("\\s+#\\s.*", "").strip(), new ArrayList<>(), location);
    }
  }

  /**
   * The lines that follow a command in a {@code console} block.
   *
   * @param index the number of earlier commands in the page's {@code console} blocks
   */
  public record OutputLocation(Path page, int index) {

    /**
     * Replaces the documented output. If that has a line with an ellipsis, the number of lines
     * before and after the ellipsis stays the same.
     */
    void rewrite(List<String> output) throws IOException {
      var lines = new ArrayList<>(Files.readAllLines(page));
      int start = promptLines(MarkdownCodeBlock.parse(page)).get(index) + 1;
      while (lines.get(start - 1).endsWith("\\")) {
        start++;
      }
      int end = start;
      while (!lines.get(end).startsWith(PROMPT) && !lines.get(end).equals("```")) {
        end++;
      }
      var documented = lines.subList(start, end);
      int head = documented.indexOf(ELLIPSIS);
      int tail = documented.size() - head - 1;
      documented.clear();
      if (head >= 0 && head + tail < output.size()) {
        documented.addAll(output.subList(0, head));
        documented.add(ELLIPSIS);
        documented.addAll(output.subList(output.size() - tail, output.size()));
      } else {
        documented.addAll(output);
      }
      Files.write(page, lines);
    }
  }

  public static GuidePage read(String name) {
    var examples = new ArrayList<CommandExample>();
    blocks(name).forEach(block -> examples.addAll(parseExamples(block)));
    return new GuidePage(examples);
  }

  /** Returns the page's first code block that contains the text. */
  public static String findBlock(String name, String text) {
    for (var block : blocks(name)) {
      if (block.text().contains(text)) {
        return block.text();
      }
    }
    throw new AssertionError(name + " has no code block with " + text);
  }

  /** Returns the fenced code blocks of a page in order. */
  static List<MarkdownCodeBlock> blocks(String name) {
    return blocks(Path.of("../..").resolve(name));
  }

  private static List<MarkdownCodeBlock> blocks(Path page) {
    return BLOCKS.computeIfAbsent(page, MarkdownCodeBlock::parse);
  }

  /**
   * Returns the commands of an {@code sh} or {@code console} block, or an empty list for other
   * blocks.
   */
  static List<CommandExample> parseExamples(MarkdownCodeBlock block) {
    return switch (block.language()) {
      case "sh" ->
          block
              .joinContinuationLines()
              .lines()
              .filter(line -> !line.isBlank())
              .map(line -> CommandExample.parse(line, Optional.empty()))
              .toList();
      case "console" -> parseConsoleBlock(block);
      default -> List.of();
    };
  }

  private static List<CommandExample> parseConsoleBlock(MarkdownCodeBlock block) {
    var earlierBlocks = blocks(block.page()).stream().filter(other -> other.line() < block.line());
    int firstIndex = promptLines(earlierBlocks.toList()).size();
    var examples = new ArrayList<CommandExample>();
    for (var line : block.joinContinuationLines().lines().toList()) {
      if (line.startsWith(PROMPT)) {
        var location = new OutputLocation(block.page(), firstIndex + examples.size());
        examples.add(CommandExample.parse(line.substring(PROMPT.length()), Optional.of(location)));
      } else if (!line.equals(ELLIPSIS)) {
        examples.getLast().expectedOutput().add(line);
      }
    }
    return examples;
  }

  /** Returns the zero-based page lines on which the commands of {@code console} blocks start. */
  private static List<Integer> promptLines(List<MarkdownCodeBlock> blocks) {
    var promptLines = new ArrayList<Integer>();
    for (var block : blocks) {
      var lines = block.text().lines().toList();
      for (int i = 0; i < lines.size(); i++) {
        if (block.language().equals("console") && lines.get(i).startsWith(PROMPT)) {
          promptLines.add(block.line() + i);
        }
      }
    }
    return promptLines;
  }

  /** Masks output that varies between runs, such as numbers, column widths and drain outcomes. */
  static String normalize(String line) {
    return line.strip()
        .replaceAll("\\d[-\\d]*T[\\d:.]+Z", "#")
        .replaceAll("\\d+(\\.\\d+)*", "#")
        .replaceAll("# [kMG]?B\\b", "# B")
        .replaceAll("(#[hm])+(#s)?(?= )", "#s")
        .replaceAll("(yes +#) .*", "$1") // A reachable broker can have an earlier error.
        .replaceAll("from \\S*/", "from ")
        .replaceAll("process # \\([a-z-]+\\)", "process #")
        .replaceAll("connections? in #s:.*", "connections in #s")
        .replaceAll("virtual clusters? affected", "virtual clusters affected")
        .replaceAll("\\s+", " ");
  }
}
