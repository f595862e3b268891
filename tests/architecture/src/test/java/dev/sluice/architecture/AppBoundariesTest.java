// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;

/** Keeps the proxy and the roller independent of each other within the app module. */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class AppBoundariesTest {

  private static final DescribedPredicate<JavaClass> PROXY_SIDE =
      resideInAnyPackage("dev.sluice.app.proxy..", "dev.sluice.app.cli.proxy..");
  private static final DescribedPredicate<JavaClass> ROLLER_SIDE =
      resideInAnyPackage("dev.sluice.app.roller..", "dev.sluice.app.cli.roller..");
  private static final DescribedPredicate<JavaClass> SHARED =
      resideInAnyPackage(
          "dev.sluice.app.config..", "dev.sluice.app.console..", "dev.sluice.app.http..");
  private static final DescribedPredicate<JavaClass> PROXY_MODULES =
      resideInAnyPackage(
          "dev.sluice.proxy.runtime..",
          "dev.sluice.proxy.takeover..",
          "dev.sluice.proxy.protocol..",
          "dev.sluice.proxy.lifecycle..",
          "dev.sluice.proxy.filter.api..",
          "dev.sluice.proxy.filter.builtin..");
  private static final DescribedPredicate<JavaClass> ROLLER_MODULES =
      resideInAnyPackage(
          "dev.sluice.roller.runtime..",
          "dev.sluice.roller.planner..",
          "dev.sluice.roller.kubernetes..");

  @ArchTest
  static final ArchRule PROXY_SIDE_DOES_NOT_USE_ROLLER =
      noClasses()
          .that(PROXY_SIDE.or(SHARED))
          .should()
          .dependOnClassesThat(ROLLER_SIDE.or(ROLLER_MODULES));

  @ArchTest
  static final ArchRule ROLLER_SIDE_DOES_NOT_USE_PROXY_SIDE =
      noClasses().that(ROLLER_SIDE.or(SHARED)).should().dependOnClassesThat(PROXY_SIDE);

  /** The recovery probes load keys and certificates the same way as the proxy. */
  @ArchTest
  static final ArchRule ROLLER_SIDE_USES_ONLY_PROXY_VALUE_TYPES_AND_TLS =
      noClasses()
          .that(ROLLER_SIDE.or(SHARED))
          .should()
          .dependOnClassesThat(
              PROXY_MODULES
                  .and(not(belongToAnyOf(MetricDefinition.class, Endpoint.class, ConfigKey.class)))
                  .and(not(resideInAnyPackage("dev.sluice.proxy.runtime.tls"))));

  /** Both sides use the management client, which loads PEM files the same way as the proxy. */
  @ArchTest
  static final ArchRule MANAGEMENT_CLIENT_USES_ONLY_PROXY_TLS =
      noClasses()
          .that()
          .resideInAPackage("dev.sluice.app.cli.client..")
          .should()
          .dependOnClassesThat(
              PROXY_MODULES
                  .or(ROLLER_MODULES)
                  .and(not(resideInAnyPackage("dev.sluice.proxy.runtime.tls"))));
}
