// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Checks the direction of dependencies within each module and the size of class cycles. */
@ArchTag("integration")
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class PackageStructureTest {

  private static final String PREFIX = "dev.sluice.";
  private static final int MAX_CYCLE_SIZE = 5;

  /**
   * A package may use only the layers to its right. Packages within one layer must not use each
   * other, and {@code .} is the module's root package.
   */
  private static final String LAYERS =
      """
      proxy.runtime: . > reload > cluster > drain > connection > connection.setup connection.quiesce > connection.forward > connection.state > filterchain > listener > upstream > login > net > metrics > config memory > tls

      proxy.protocol: rewrite > scan > .

      roller.planner: . > steps > plan > health pod > classify > verify host > safety journal > policy > model > change > batching snapshot > config

      roller.runtime: session > act > observe journal status > observe.check observe.partition observe.recovery lock > platform client > . > model

      roller.kubernetes: . > restart status > observe coordination > client > model

      app: . > cli > cli.proxy cli.roller cli.users > cli.client > proxy roller > proxy.api roller.api > proxy.reload > proxy.config roller.config > console > config http > logging

      audit: . > report client.jvm client.external > client > config > ledger

      tools: . > demo audit
      bench: . micro roll > report scenario > process > model
      """;

  @ArchTest
  void shouldDependOnlyOnLowerPackages(JavaClasses classes) {
    var dependencies = dependencies(classes);
    for (var line : LAYERS.strip().split("\n+", -1)) {
      var fields = line.split(": ", 2);
      assertLayers(dependencies, fields[0], fields[1]);
    }
  }

  private static void assertLayers(
      Map<String, Set<String>> dependencies, String module, String layers) {
    var ranks = ranks(module, layers);
    assertThat(dependencies.keySet()).anyMatch(name -> name.startsWith(module + "."));
    var violations = new ArrayList<String>();
    dependencies.forEach(
        (origin, targets) -> {
          Integer rank = ranks.get(packageOf(origin));
          if (rank != null) {
            targets.stream()
                .filter(target -> !packageOf(target).equals(packageOf(origin)))
                .filter(target -> ranks.getOrDefault(packageOf(target), Integer.MAX_VALUE) <= rank)
                .forEach(target -> violations.add(origin + " -> " + target));
          } else if (origin.startsWith(module + ".")) {
            violations.add(origin + " is in no layer");
          }
        });
    assertThat(violations).isEmpty();
  }

  @ArchTest
  void shouldDependOnlyOnLowerConnectionLayers(JavaClasses classes) {
    var dependencies = dependencies(classes);
    var ranks =
        ranks(
            "proxy.runtime.connection.forward",
            String.join(
                " > ",
                "ForwardingPath",
                "ConnectionCloser",
                "RequestHandler ResponseHandler",
                "RequestFrameReader ResponseFrameReader",
                "ResponseWriter",
                "ConnectionFilters",
                "BrokerConnection",
                "FilterOriginatedRequestHandler",
                "ReadController"));
    assertThat(dependencies.keySet()).containsAll(ranks.keySet());
    dependencies.forEach(
        (origin, targets) -> {
          if (packageOf(origin).equals("proxy.runtime.connection.forward")) {
            int rank = ranks.getOrDefault(origin, Integer.MAX_VALUE);
            assertThat(targets)
                .as(origin)
                .noneMatch(target -> ranks.getOrDefault(target, Integer.MAX_VALUE) < rank);
          }
        });
  }

  @ArchTest
  void shouldSetAutoReadOfConnectionsOnlyInReadController(JavaClasses classes) {
    var callers =
        classes.getPackage("dev.sluice.proxy.runtime.connection").getClassesInPackageTree().stream()
            .flatMap(type -> type.getMethodCallsFromSelf().stream())
            .filter(call -> call.getName().equals("setAutoRead"))
            .map(call -> call.getOriginOwner().getSimpleName());
    assertThat(callers).containsOnly("ReadController");
  }

  @ArchTest
  void shouldHaveNoLargeClassCycles(JavaClasses classes) {
    var dependencies = dependencies(classes);
    var reachable = new HashMap<String, Set<String>>();
    dependencies.keySet().forEach(name -> reachable.put(name, reachableFrom(dependencies, name)));
    var cycles = new HashSet<Set<String>>();
    reachable.forEach(
        (origin, targets) ->
            cycles.add(
                targets.stream()
                    .filter(target -> reachable.getOrDefault(target, Set.of()).contains(origin))
                    .collect(toSet())));
    assertThat(cycles).filteredOn(cycle -> cycle.size() > MAX_CYCLE_SIZE).isEmpty();
  }

  @ArchTest
  void shouldAnnotateEveryPackageWithNullMarked(JavaClasses classes) {
    assertThat(classes.stream().map(JavaClass::getPackage).distinct())
        .as("NullAway skips packages without @NullMarked")
        .allMatch(javaPackage -> javaPackage.isAnnotatedWith(NullMarked.class));
  }

  private static Map<String, Integer> ranks(String parent, String layers) {
    var ranks = new HashMap<String, Integer>();
    var order = List.of(layers.split(" > ", -1));
    for (var layer : order) {
      for (var name : layer.split(" ", -1)) {
        ranks.put(name.equals(".") ? parent : parent + "." + name, order.indexOf(layer));
      }
    }
    return ranks;
  }

  private static Set<String> reachableFrom(Map<String, Set<String>> dependencies, String origin) {
    var visited = new HashSet<String>();
    var pending = new ArrayDeque<>(List.of(origin));
    while (!pending.isEmpty()) {
      var name = pending.remove();
      if (visited.add(name)) {
        pending.addAll(dependencies.getOrDefault(name, Set.of()));
      }
    }
    return visited;
  }

  /** Returns the dependencies between top-level classes, named without the common prefix. */
  private static Map<String, Set<String>> dependencies(JavaClasses classes) {
    var dependencies = new TreeMap<String, Set<String>>();
    for (var origin : classes) {
      var targets = dependencies.computeIfAbsent(topLevelName(origin), _ -> new TreeSet<>());
      origin.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass().getBaseComponentType())
          .filter(target -> target.getName().startsWith(PREFIX))
          .forEach(target -> targets.add(topLevelName(target)));
    }
    return dependencies;
  }

  private static String topLevelName(JavaClass type) {
    return type.getName().substring(PREFIX.length()).replaceFirst("\\$.*", "");
  }

  private static String packageOf(String className) {
    return className.substring(0, className.lastIndexOf('.'));
  }
}
