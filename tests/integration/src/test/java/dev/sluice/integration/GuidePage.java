package dev.sluice.integration;

import dev.sluice.app.guide.Block;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The shell commands of a documentation page and their expected output, in page order. */
record GuidePage(List<Typed> typed) {

  /**
   * A documented command.
   *
   * @param answer the documented output lines, or an empty list if the page shows none
   */
  record Typed(String command, List<String> answer) {

    /** Parses a command line, removing any trailing comment. */
    private static Typed of(String line) {
      return new Typed(line.replaceAll("\\s+#\\s.*", "").strip(), new ArrayList<>());
    }
  }

  static GuidePage read(String name) {
    var typed = new ArrayList<Typed>();
    blocks(name).forEach(block -> typed.addAll(typed(block)));
    return new GuidePage(typed);
  }

  /** Returns the fenced code blocks of a page in order. */
  static List<Block> blocks(String name) {
    return Block.of(Path.of("../..").resolve(name));
  }

  /**
   * Returns the commands of an {@code sh} or {@code console} block, or an empty list for other
   * blocks.
   */
  static List<Typed> typed(Block block) {
    var typed = new ArrayList<Typed>();
    switch (block.language()) {
      case "sh" ->
          block.whole().lines().filter(line -> !line.isBlank()).map(Typed::of).forEach(typed::add);
      case "console" -> block.whole().lines().forEach(line -> add(line, typed));
      default -> {}
    }
    return typed;
  }

  private static void add(String line, List<Typed> typed) {
    if (line.startsWith("$ ")) {
      typed.add(Typed.of(line.substring(2)));
    } else if (!line.equals("...")) {
      typed.getLast().answer().add(line);
    }
  }

  /** Masks output that varies between runs, such as numbers, column widths and drain outcomes. */
  static String shape(String line) {
    return line.strip()
        .replaceAll("\\d[-\\d]*T[\\d:.]+Z", "#")
        .replaceAll("\\d+(\\.\\d+)*", "#")
        .replaceAll("from \\S*/", "from ")
        .replaceAll("\\([a-z-]+\\);", "(#);")
        .replaceAll("(connections in # s):.*", "$1")
        .replaceAll("(unanswered #) .*", "$1")
        .replaceAll("\\s+", " ");
  }
}
