// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the dependencies declared in the POMs. Unlike the rules on production classes, this also
 * covers test code, the example filter and newly added modules.
 */
class RepositoryLayoutTest {

  private static final Path ROOT = Path.of("../..");
  private static final String DEPENDENCIES =
      "//dependency[groupId='dev.sluice' or groupId='${project.groupId}']";

  @ParameterizedTest
  @ValueSource(strings = {"proxy/", "roller/"})
  void shouldKeepProductsIndependent(String product) throws Exception {
    var allowed = new ArrayList<>(select(product, "/project"));
    allowed.addAll(select("sasl", "/project"));
    assertThat(select(product, DEPENDENCIES + "[not(scope='test')]"))
        .as("production dependencies of %s", product)
        .isNotEmpty()
        .isSubsetOf(allowed);

    allowed.addAll(select("tools/", "/project"));
    assertThat(select(product, DEPENDENCIES))
        .as("test dependencies of %s", product)
        .isSubsetOf(allowed);
  }

  @Test
  void shouldKeepSharedModuleIndependent() throws Exception {
    assertThat(select("sasl", DEPENDENCIES)).isEmpty();
  }

  @Test
  void shouldUseToolsOnlyInTestsOfApp() throws Exception {
    assertThat(select("app", DEPENDENCIES + "[not(scope='test')]"))
        .isNotEmpty()
        .doesNotContainAnyElementsOf(select("tools/", "/project"));
  }

  /** The roller's runtime has pure rules too. The simulations' POM bans its libraries for I/O. */
  @Test
  void shouldSimulateOnlyPureCode() throws Exception {
    assertThat(select("tests/simulation", DEPENDENCIES))
        .containsOnly("sluice-proxy-lifecycle", "sluice-roller-planner", "sluice-roller-runtime");
  }

  @ParameterizedTest
  @ValueSource(strings = {"proxy/", "roller/", "app", "tools/"})
  void shouldNotDependOnTestModules(String shipped) throws Exception {
    assertThat(select(shipped, DEPENDENCIES))
        .isNotEmpty()
        .doesNotContainAnyElementsOf(select("tests/", "/project"));
  }

  /** Returns the artifact IDs of the matching elements in all modules under a path prefix. */
  private static List<String> select(String prefix, String elements) throws Exception {
    var artifactIds = new ArrayList<String>();
    for (var module : queryPom(ROOT, "//modules/module")) {
      if (module.startsWith(prefix)) {
        artifactIds.addAll(queryPom(ROOT.resolve(module), elements + "/artifactId"));
      }
    }
    return artifactIds;
  }

  private static List<String> queryPom(Path dir, String expression) throws Exception {
    var pom =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(dir.resolve("pom.xml").toFile());
    var values = new ArrayList<String>();
    XPathFactory.newInstance()
        .newXPath()
        .evaluateExpression(expression, pom, XPathNodes.class)
        .forEach(node -> values.add(node.getTextContent()));
    return values;
  }
}
