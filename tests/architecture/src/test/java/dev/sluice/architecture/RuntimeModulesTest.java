// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * Forbids blocking calls on event loops, mutable static state and lifecycle decisions in the app
 * module.
 */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class RuntimeModulesTest {

  /** Blocking method names by declaring class. */
  private static final Map<String, Set<String>> BLOCKING_METHODS =
      Map.of(
          "java.lang.Thread", Set.of("sleep", "join"),
          "java.lang.Object", Set.of("wait"),
          "java.lang.Process", Set.of("waitFor"),
          "java.util.concurrent.Future", Set.of("get"),
          "java.util.concurrent.CompletableFuture", Set.of("get", "join"),
          "java.util.concurrent.CountDownLatch", Set.of("await"),
          "java.util.concurrent.BlockingQueue", Set.of("take", "put"),
          "java.util.concurrent.Semaphore", Set.of("acquire"),
          "java.util.concurrent.ExecutorService", Set.of("awaitTermination", "invokeAll"),
          "io.netty.util.concurrent.Future",
              Set.of("await", "awaitUninterruptibly", "sync", "syncUninterruptibly", "get"));

  private static final List<Class<?>> MUTABLE_TYPES =
      List.of(
          AtomicBoolean.class,
          AtomicInteger.class,
          AtomicLong.class,
          AtomicReference.class,
          LongAdder.class,
          ThreadLocal.class,
          ConcurrentMap.class,
          Queue.class,
          ArrayList.class,
          HashMap.class,
          HashSet.class);

  @ArchTest
  static final ArchRule PROXY_DOES_NOT_BLOCK =
      noClasses()
          .that()
          .resideInAPackage("dev.sluice.proxy.runtime..")
          // Its steps run on a virtual thread of their own.
          .and()
          .doNotHaveFullyQualifiedName("dev.sluice.proxy.runtime.cluster.Preparation")
          // It waits for the log on a thread of its own.
          .and()
          .doNotHaveFullyQualifiedName("dev.sluice.proxy.runtime.filterchain.LosslessLog")
          .should()
          .accessTargetWhere(
              describe("the target is a blocking call", RuntimeModulesTest::isBlockingCall))
          .because("blocking an event loop stalls all its connections");

  @ArchTest
  static final ArchRule STATIC_FIELDS_ARE_FINAL =
      fields()
          .that()
          .areStatic()
          .and(describe("are declared in source code", RuntimeModulesTest::isDeclaredInSource))
          .should()
          .beFinal();

  @ArchTest
  static final ArchRule STATIC_FIELDS_ARE_IMMUTABLE =
      noFields()
          .that()
          .areStatic()
          .and(describe("are declared in source code", RuntimeModulesTest::isDeclaredInSource))
          // RMI consults only the JVM-wide filter, so a thread has no other way to opt in.
          .and()
          .doNotHaveFullName(
              "dev.sluice.roller.runtime.observe.recovery.JmxDeserializationFilter.ENABLED")
          .should()
          .haveRawType(describe("that is mutable", RuntimeModulesTest::isMutable));

  @ArchTest
  void shouldSwitchOnStateInAppOnlyForPresentation(JavaClasses classes) {
    var violations =
        classes.stream()
            .filter(javaClass -> javaClass.getPackageName().startsWith("dev.sluice.app"))
            .filter(javaClass -> !isPresentationClass(javaClass))
            .filter(StateSwitchDetector::hasStateSwitch)
            .map(JavaClass::getName)
            .toList();
    assertThat(violations)
        .as("state-dependent decisions belong in lifecycle or planner, not in app")
        .isEmpty();
  }

  @ArchTest
  void shouldDetectStateSwitchesInLifecycleModule(JavaClasses classes) {
    var detected =
        classes.stream()
            .filter(
                javaClass -> javaClass.getPackageName().startsWith("dev.sluice.proxy.lifecycle"))
            .filter(StateSwitchDetector::hasStateSwitch)
            .map(JavaClass::getSimpleName);
    assertThat(detected).contains("LifecycleStateMachine", "StartupBarrier", "Readiness");
  }

  private static boolean isPresentationClass(JavaClass javaClass) {
    return javaClass.getSimpleName().matches(".*(Printer|Table|View|Json|Page)");
  }

  private static boolean isBlockingCall(JavaAccess<? extends AccessTarget> access) {
    return BLOCKING_METHODS.entrySet().stream()
        .anyMatch(
            entry ->
                access.getTargetOwner().isAssignableTo(entry.getKey())
                    && entry.getValue().contains(access.getTarget().getName()));
  }

  private static boolean isDeclaredInSource(JavaField field) {
    return !field.getModifiers().contains(JavaModifier.SYNTHETIC)
        && !field.getName().startsWith("$");
  }

  private static boolean isMutable(JavaClass type) {
    return MUTABLE_TYPES.stream().anyMatch(type::isAssignableTo);
  }
}
