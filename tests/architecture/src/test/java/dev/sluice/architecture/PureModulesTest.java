// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Set;

/**
 * Keeps the state machines and the planner free of clocks, randomness, concurrency, logging and
 * I/O.
 */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class PureModulesTest {

  private static final String[] PURE_PACKAGES = {
    "dev.sluice.proxy.lifecycle..", "dev.sluice.roller.planner.."
  };

  private static final Set<String> NONDETERMINISTIC_METHODS =
      Set.of("now", "currentTimeMillis", "nanoTime", "random", "randomUUID", "identityHashCode");

  @ArchTest
  static final ArchRule DEPEND_ONLY_ON_CORE_JDK =
      classes()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "dev.sluice.proxy.lifecycle..",
              "dev.sluice.roller.planner..",
              "java.lang",
              "java.lang.annotation",
              "java.lang.invoke",
              "java.lang.runtime",
              "java.util",
              "java.util.function",
              "java.util.regex",
              "java.util.stream",
              "java.time..",
              "org.jspecify..");

  @ArchTest
  static final ArchRule NO_THREADS_PROCESSES_OR_TIMERS =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.lang.Thread")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.lang.Process")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.util.Timer")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.util.Random")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.time.Clock");

  @ArchTest
  static final ArchRule NO_CLOCKS_OR_RANDOMNESS =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .accessTargetWhere(
              describe(
                  "the target is a JDK clock or random source",
                  (JavaAccess<? extends AccessTarget> access) ->
                      access.getTargetOwner().getName().startsWith("java.")
                          && NONDETERMINISTIC_METHODS.contains(access.getTarget().getName())))
          .because("time and randomness must be passed in");

  @ArchTest
  static final ArchRule NO_CONSOLE_OUTPUT =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .accessField(System.class, "out")
          .orShould()
          .accessField(System.class, "err");
}
