// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Lists the skipped and failed tests in the given Surefire XML reports, and counts all tests. */
final class TestSummary {

  private TestSummary() {}

  public static void main(String[] reports) throws Exception {
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    Set<String> lines = new TreeSet<>();
    int passed = 0;
    int failed = 0;
    int skipped = 0;
    for (String report : reports) {
      NodeList tests;
      try (var in = Files.newInputStream(Path.of(report))) {
        tests = parser.parse(in).getElementsByTagName("testcase");
      }
      for (int i = 0; i < tests.getLength(); i++) {
        var test = (Element) tests.item(i);
        String name =
            (test.getAttribute("classname").replaceFirst(".*\\.", "")
                    + " "
                    + test.getAttribute("name"))
                .strip();
        if (child(test, "failure") != null || child(test, "error") != null) {
          failed++;
          lines.add("FAILED: " + name);
        } else if (child(test, "skipped") != null) {
          skipped++;
          lines.add("SKIPPED: " + name + ": " + reason(child(test, "skipped")));
        } else {
          passed++;
        }
      }
    }
    lines.forEach(System.out::println);
    System.out.printf("%d passed, %d failed, %d skipped%n", passed, failed, skipped);
  }

  /** A disabled test has a message, and a failed assumption has a stack trace. */
  private static String reason(Element skipped) {
    String text =
        skipped.hasAttribute("message")
            ? skipped.getAttribute("message")
            : skipped.getTextContent();
    return text.strip().lines().findFirst().orElse("").replaceFirst(".*Assumption failed: ", "");
  }

  private static Element child(Element parent, String name) {
    return (Element) parent.getElementsByTagName(name).item(0);
  }
}
