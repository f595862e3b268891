// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the architecture rules detect violations and cover every module. */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class ArchitectureRulesTest {

  private static final JavaClasses VIOLATING_CLASSES =
      new ClassFileImporter()
          .importPackages(
              "dev.sluice.proxy.lifecycle.offender", "dev.sluice.proxy.runtime.offender");

  @ParameterizedTest
  @MethodSource("rules")
  void shouldDetectViolation(ArchRule rule) {
    assertThat(rule.evaluate(VIOLATING_CLASSES).hasViolation()).isTrue();
  }

  @ArchTest
  void shouldImportEveryModule(JavaClasses classes) {
    assertThat(classes.stream().map(JavaClass::getPackageName))
        .contains(
            "dev.sluice.proxy.lifecycle",
            "dev.sluice.roller.planner",
            "dev.sluice.sasl",
            "dev.sluice.proxy.protocol",
            "dev.sluice.proxy.filter.api",
            "dev.sluice.proxy.filter.builtin.prefix",
            "dev.sluice.proxy.runtime",
            "dev.sluice.roller.runtime",
            "dev.sluice.roller.kubernetes",
            "dev.sluice.localcluster",
            "dev.sluice.audit",
            "dev.sluice.proxy.takeover",
            "dev.sluice.tools",
            "dev.sluice.bench",
            "dev.sluice.app");
  }

  static Stream<ArchRule> rules() {
    return Stream.of(
        PureModulesTest.DEPEND_ONLY_ON_CORE_JDK,
        PureModulesTest.NO_THREADS_PROCESSES_OR_TIMERS,
        PureModulesTest.NO_CLOCKS_OR_RANDOMNESS,
        PureModulesTest.NO_CONSOLE_OUTPUT,
        ModuleDependenciesTest.PROXY_DEPENDS_ONLY_ON_PROXY_MODULES,
        RuntimeModulesTest.PROXY_DOES_NOT_BLOCK,
        RuntimeModulesTest.STATIC_FIELDS_ARE_FINAL,
        RuntimeModulesTest.STATIC_FIELDS_ARE_IMMUTABLE);
  }
}
