// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;

/** Checks that the scheduled workflow runs every end-to-end package in exactly one shard. */
class AcceptanceShardsTest {

  private static final Path WORKFLOW = Path.of("../../.github/workflows/acceptance.yaml");
  private static final Path MODULE = Path.of("../integration");

  @Test
  void shouldScheduleEveryPackageOnce() throws Exception {
    var shards =
        List.of(
            Files.readString(WORKFLOW).replaceFirst("(?s).*shard: \\[(.*?)].*", "$1").split(", "));
    assertThat(shards).contains("unit");

    var scheduled = new ArrayList<String>();
    for (var shard : shards) {
      if (!shard.equals("unit")) {
        scheduled.addAll(packagesOf(shard));
      }
    }

    assertThat(scheduled).containsExactlyInAnyOrderElementsOf(packagesWithTests());
  }

  private static List<String> packagesOf(String shard) throws Exception {
    var pom =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(MODULE.resolve("pom.xml").toFile());
    var query =
        "//profile[activation/property/value='%s']/properties/shard.packages".formatted(shard);
    var packages = XPathFactory.newInstance().newXPath().evaluate(query, pom);
    return packages.isEmpty() ? List.of(shard) : List.of(packages.split("\\|"));
  }

  private static List<String> packagesWithTests() throws IOException {
    var root = MODULE.resolve("src/test/java/dev/sluice/integration");
    try (var files = Files.walk(root)) {
      return files
          .filter(file -> file.toString().endsWith("IT.java"))
          .map(file -> root.relativize(file).getName(0).toString())
          .distinct()
          .toList();
    }
  }
}
