// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Enforces the allowed dependencies between the classes of different modules. */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class ModuleDependenciesTest {

  private static final String LIFECYCLE = "dev.sluice.proxy.lifecycle..";
  private static final String PLANNER = "dev.sluice.roller.planner..";
  private static final String SASL = "dev.sluice.sasl..";
  private static final String PROTOCOL = "dev.sluice.proxy.protocol..";
  private static final String PROXY = "dev.sluice.proxy.runtime..";
  private static final String ROLLER = "dev.sluice.roller.runtime..";
  private static final String KUBERNETES = "dev.sluice.roller.kubernetes..";
  private static final String FILTER_API = "dev.sluice.proxy.filter.api..";
  private static final String FILTERS = "dev.sluice.proxy.filter.builtin..";
  private static final String LOCAL_CLUSTER = "dev.sluice.localcluster..";
  private static final String AUDIT = "dev.sluice.audit..";
  private static final String APP = "dev.sluice.app..";
  private static final String TAKE_OVER = "dev.sluice.proxy.takeover..";
  private static final String TOOLS = "dev.sluice.tools..";

  private static final String KAFKA_CLIENTS = "org.apache.kafka.clients..";
  private static final String NETTY = "io.netty..";

  @ArchTest
  static final ArchRule PROTOCOL_DEPENDS_ONLY_ON_FILTER_API =
      dependsOnlyOn(PROTOCOL, PROTOCOL, FILTER_API);

  @ArchTest
  static final ArchRule PROTOCOL_DOES_NOT_USE_SOCKETS =
      noClasses()
          .that()
          .resideInAPackage(PROTOCOL)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty.channel..", "java.net..", "java.nio.channels..")
          .because("network I/O belongs in the proxy runtime");

  @ArchTest
  static final ArchRule PROXY_DEPENDS_ONLY_ON_PROXY_MODULES =
      dependsOnlyOn(PROXY, PROXY, LIFECYCLE, PROTOCOL, FILTER_API, SASL);

  @ArchTest
  static final ArchRule ROLLER_DEPENDS_ONLY_ON_PLANNER_AND_SASL =
      dependsOnlyOn(ROLLER, ROLLER, PLANNER, SASL);

  @ArchTest static final ArchRule SASL_IS_INDEPENDENT = dependsOnlyOn(SASL, SASL);

  @ArchTest
  static final ArchRule ONLY_NODE_CONNECTION_USES_KAFKAS_NETWORK_CLIENT =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("dev.sluice.roller.runtime.client.NodeConnection")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("org.apache.kafka.clients.NetworkClient")
          .because("it is not a public API of Kafka, and changes between releases");

  @ArchTest
  static final ArchRule KUBERNETES_DEPENDS_ONLY_ON_ROLLER_MODULES =
      dependsOnlyOn(KUBERNETES, KUBERNETES, ROLLER, PLANNER);

  @ArchTest static final ArchRule FILTER_API_IS_INDEPENDENT = dependsOnlyOn(FILTER_API, FILTER_API);

  @ArchTest
  static final ArchRule FILTERS_DEPEND_ONLY_ON_FILTER_API =
      dependsOnlyOn(FILTERS, FILTERS, FILTER_API);

  @ArchTest
  static final ArchRule LOCAL_CLUSTER_IS_INDEPENDENT = dependsOnlyOn(LOCAL_CLUSTER, LOCAL_CLUSTER);

  @ArchTest
  static final ArchRule TAKE_OVER_DEPENDS_ONLY_ON_PROXY_MODULES =
      dependsOnlyOn(TAKE_OVER, TAKE_OVER, PROXY, LIFECYCLE, PROTOCOL);

  @ArchTest static final ArchRule AUDIT_IS_INDEPENDENT = dependsOnlyOn(AUDIT, AUDIT);

  @ArchTest
  static final ArchRule ONLY_TOOLS_DEPEND_ON_APP =
      noClasses()
          .that()
          .resideOutsideOfPackages(APP, TOOLS)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(APP)
          .because("app assembles the other modules");

  @ArchTest
  static final ArchRule DATA_PATH_DOES_NOT_USE_KAFKA_CLIENTS =
      noClasses()
          .that()
          .resideInAnyPackage(PROTOCOL, PROXY, FILTER_API, FILTERS)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(KAFKA_CLIENTS)
          .because("the proxy implements the wire protocol itself");

  @ArchTest
  static final ArchRule ROLLER_DOES_NOT_USE_NETTY =
      noClasses()
          .that()
          .resideInAnyPackage(ROLLER, KUBERNETES)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(NETTY);

  @ArchTest
  static final ArchRule ONLY_KUBERNETES_USES_FABRIC8 =
      noClasses()
          .that()
          .resideOutsideOfPackage(KUBERNETES)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.fabric8..");

  /** The audit tool is exempt because it captures client logs through Logback. */
  @ArchTest
  static final ArchRule ONLY_APP_AND_AUDIT_USE_LOGGING_BACKEND =
      noClasses()
          .that()
          .resideOutsideOfPackage(APP)
          .and()
          .haveNameNotMatching("dev\\.sluice\\.audit\\.client\\.LogbackSource(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("ch.qos.logback..", "org.apache.logging..", "java.util.logging..")
          .because("modules must log through SLF4J");

  /** Restricts a module's dependencies on other Sluice packages. */
  private static ArchRule dependsOnlyOn(String module, String... allowed) {
    return noClasses()
        .that()
        .resideInAPackage(module)
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("dev.sluice..").and(not(resideInAnyPackage(allowed))));
  }
}
