package dev.sluice.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the direction of dependencies within each module and the size of class cycles. */
class PackageStructureTest {

  private static final String PREFIX = "dev.sluice.";
  private static final int MAX_CYCLE_SIZE = 5;

  /** Dependencies between top-level classes, named without the common prefix. */
  private static final Map<String, Set<String>> DEPENDENCIES = importDependencies();

  /**
   * A package may use only the layers to its right. Packages within one layer must not use each
   * other, and {@code .} is the module's root package.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = ':',
      textBlock =
          """
          proxy: . > reload > cluster > drain > connection > connection.setup connection.quiesce > connection.forward > connection.state > filter > listener > upstream > login > net > metrics > config memory > tls

          protocol: rewrite > scan > .

          planner: . > safety history > policy > model > change > batching snapshot > config

          roller: session > cluster platform recovery status store > cluster.partition verify > cluster.client > .

          kubernetes: . > restart > observe coordination > client > model

          app: . > cli > cli.switchover > cli.proxy cli.roller cli.users > cli.client > proxy roller > proxy.api roller.api > proxy.reload > proxy.config roller.config > config http console > logging

          audit: . > report client.jvm client.external > client > config > ledger

          tools: . > demo audit
          bench: . micro roll > report scenario > process > model
          """)
  void shouldDependOnlyOnLowerPackages(String module, String layers) {
    var ranks = ranks(module, layers);
    assertThat(DEPENDENCIES.keySet()).anyMatch(name -> name.startsWith(module + "."));
    var violations = new ArrayList<String>();
    DEPENDENCIES.forEach(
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

  @Test
  void shouldDependOnlyOnLowerConnectionLayers() {
    var ranks =
        ranks(
            "proxy.connection.forward",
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
    assertThat(DEPENDENCIES.keySet()).containsAll(ranks.keySet());
    DEPENDENCIES.forEach(
        (origin, targets) -> {
          if (packageOf(origin).equals("proxy.connection.forward")) {
            int rank = ranks.getOrDefault(origin, Integer.MAX_VALUE);
            assertThat(targets)
                .as(origin)
                .noneMatch(target -> ranks.getOrDefault(target, Integer.MAX_VALUE) < rank);
          }
        });
  }

  @Test
  void shouldSetAutoReadOfConnectionsOnlyInReadController() {
    var callers =
        ProductionClasses.ALL
            .getPackage("dev.sluice.proxy.connection")
            .getClassesInPackageTree()
            .stream()
            .flatMap(type -> type.getMethodCallsFromSelf().stream())
            .filter(call -> call.getName().equals("setAutoRead"))
            .map(call -> call.getOriginOwner().getSimpleName());
    assertThat(callers).containsOnly("ReadController");
  }

  @Test
  void shouldHaveNoLargeClassCycles() {
    var reachable = new HashMap<String, Set<String>>();
    DEPENDENCIES.keySet().forEach(name -> reachable.put(name, reachableFrom(name)));
    var cycles = new HashSet<Set<String>>();
    reachable.forEach(
        (origin, targets) ->
            cycles.add(
                targets.stream()
                    .filter(target -> reachable.getOrDefault(target, Set.of()).contains(origin))
                    .collect(toSet())));
    assertThat(cycles).filteredOn(cycle -> cycle.size() > MAX_CYCLE_SIZE).isEmpty();
  }

  @Test
  void shouldAnnotateEveryPackageWithNullMarked() {
    assertThat(ProductionClasses.ALL.stream().map(JavaClass::getPackage).distinct())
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

  private static Set<String> reachableFrom(String origin) {
    var visited = new HashSet<String>();
    var pending = new ArrayDeque<>(List.of(origin));
    while (!pending.isEmpty()) {
      var name = pending.remove();
      if (visited.add(name)) {
        pending.addAll(DEPENDENCIES.getOrDefault(name, Set.of()));
      }
    }
    return visited;
  }

  private static Map<String, Set<String>> importDependencies() {
    var dependencies = new TreeMap<String, Set<String>>();
    for (var origin : ProductionClasses.ALL) {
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
