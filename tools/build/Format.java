// SPDX-License-Identifier: Apache-2.0
import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Checks or applies the license header for all source files in a directory tree, and
 * google-java-format for the Java files.
 */
final class Format {

  private static final String LICENSE = "SPDX-License-Identifier: Apache-2.0";

  /**
   * The header of each kind of source file, by extension. Scripts without one are shell scripts.
   */
  private static final Map<String, String> HEADERS =
      Map.of(
          "java", "// " + LICENSE + "\n",
          "js", "// " + LICENSE + "\n",
          "mjs", "// " + LICENSE + "\n",
          "go", "// " + LICENSE + "\n\n",
          "css", "/* " + LICENSE + " */\n",
          "py", "# " + LICENSE + "\n",
          "sh", "# " + LICENSE + "\n");

  private Format() {}

  public static void main(String[] args) throws IOException, FormatterException {
    boolean apply = args[0].equals("apply");
    Path root = Path.of(args[1]);
    int unformattedCount = 0;
    for (Path file : findSources(root)) {
      String original = Files.readString(file);
      String formatted = addHeader(original, HEADERS.get(languageOf(file)));
      if (languageOf(file).equals("java")) {
        formatted = format(formatted);
      }
      if (formatted.equals(original)) {
        continue;
      }
      unformattedCount++;
      System.err.println((apply ? "formatted " : "not formatted: ") + root.relativize(file));
      if (apply) {
        Files.writeString(file, formatted);
      }
    }
    if (unformattedCount > 0 && !apply) {
      System.err.println("Run tools/build/format, then look at what it changed.");
      System.exit(1);
    }
  }

  private static String addHeader(String source, String header) {
    // The line that names a script's interpreter must stay first.
    int start = source.startsWith("#!") ? source.indexOf('\n') + 1 : 0;
    if (source.startsWith(header, start)) {
      return source;
    }
    return source.substring(0, start) + header + source.substring(start);
  }

  private static String languageOf(Path file) {
    String name = file.getFileName().toString();
    if (name.contains(".")) {
      return name.substring(name.lastIndexOf('.') + 1);
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(in.readNBytes(2), new byte[] {'#', '!'}) ? "sh" : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String format(String source) throws FormatterException {
    var ordered =
        ImportOrderer.reorderImports(
            RemoveUnusedImports.removeUnusedImports(source), JavaFormatterOptions.Style.GOOGLE);
    return new Formatter().formatSource(ordered);
  }

  private static List<Path> findSources(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .filter(
              file ->
                  !root.relativize(file)
                      .toString()
                      .matches("(.*/)?(target|node_modules|\\.git)/.*"))
          .filter(file -> Files.isRegularFile(file) && HEADERS.containsKey(languageOf(file)))
          .sorted()
          .toList();
    }
  }
}
