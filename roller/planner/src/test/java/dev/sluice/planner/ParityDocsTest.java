package dev.sluice.planner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Verifies that every Strimzi checklist item has a test, and generates the resource
 * strimzi-parity.md.
 */
class ParityDocsTest {

  private static final Path TABLE =
      Path.of("src/test/resources/dev/sluice/planner/strimzi-parity.md");

  private static final List<Class<?>> TEST_CLASSES =
      List.of(
          RollOrderParityTest.class,
          AvailabilityParityTest.class,
          QuorumParityTest.class,
          ConfigParityTest.class,
          RollerProposalParityTest.class);

  private static final String KUBERNETES_TEST_DIR =
      "roller/kubernetes/src/test/java/dev/sluice/kubernetes/";
  private static final String INTEGRATION_TEST_DIR =
      "tests/integration/src/test/java/dev/sluice/integration/";

  private static final String NUMBERED_ITEMS =
      """
      P01 several brokers need a restart
      P02 several controllers need a restart
      P03 controllers and brokers need a restart
      P04 a restarted broker does not become ready
      P05 a broker is unready before the roll
      P06 a roll resumes with a broker still unready
      P07 the active controller is unready
      P08 the active controller is an unready combined node
      P09 node IDs have gaps
      P10 a broker cannot be observed
      P11 a combined node cannot be observed
      P12 a controller cannot be observed
      P13 the active controller cannot be determined
      P14 a quorum request fails temporarily
      P15 closing the brokers' Admin client fails
      P16 closing the controllers' Admin client fails
      P17 a broker is blocked temporarily
      P18 a combined node is blocked temporarily
      P19 a controller is blocked until other voters catch up
      P20 a broker stays blocked
      P21 a combined node stays blocked
      P22 the majority depends on the active controller
      P23 a node that needs a restart has an unreadable config
      P24 a variant of P23
      P25 a variant of P23
      P26 a config is unreadable and no restart is pending
      P27 a dynamic config changes
      P28 config updates have different scopes
      P29 a broker overrides a config
      P30 a dynamic update has no effect
      P31 the controllers report no leader
      P32 no majority of voters is caught up
      P33 the active controller waits for a blocked node
      P34 a broker is in log recovery
      P35 a controller is in log recovery
      P36 a combined node is in log recovery
      P37 a node stays unready after its restart
      P38 the agent of an unready node is unreachable
      P39 the readiness of one node is unknown
      P40 the cluster has controllers, combined nodes and brokers
      P41 nodes with different roles are unready
      P42 an up-to-date node cannot start
      P43 an outdated node cannot start
      A1 a partition is below min ISR
      A2 a partition has no spare replica
      A3 a partition is above min ISR
      A4 the replication factor equals min ISR
      A5 an under-replicated partition has no spare replica
      A6 min ISR exceeds the replication factor
      A7 a broker is the last in-sync replica
      A8 a topic uses the default min ISR
      A9 partitions cannot be described
      A10 a variant of A9
      A11 a variant of A9
      Q1 leader of three voters, followers caught up
      Q2 leader of four voters, followers caught up
      Q3 leader of three voters, a follower lags
      Q4 leader of four voters, a follower lags
      Q5 the voter to restart lags
      Q6 another voter lags
      Q7 all catch-up timestamps are unknown
      Q8 the quorum cannot be described
      Q9 the quorum has one voter
      Q10 two voters, the other is caught up
      Q11 two voters, the other lags
      Q12 one catch-up timestamp is unknown
      Q13 the quorum has no leader
      Q14 the fetch timeout determines who is caught up
      """;

  /** Behaviors that involve pods and are tested in other modules. */
  private static final List<PodRow> POD_ROWS =
      List.of(
          sameBehavior(
              "P42 a pod stuck in CrashLoopBackOff, ImagePullBackOff, InvalidImageName",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldMapPodToProcessState"),
          new PodRow(
              "P42 a pod stuck in ContainerCreating",
              "The pod counts as starting until `startupTimeout` expires.",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldMapPodToProcessState"),
          sameBehavior(
              "P43, 3.5 StatefulSet revision changed",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldReadStatefulSetRevisionFromLabel"),
          sameBehavior(
              "P43, 3.5 StrimziPodSet revision changed",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldReadStrimziRevisionFromAnnotation"),
          sameBehavior(
              "3.5 manual roll: no restart without an annotation",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldIgnoreAnnotationsSetToFalse"),
          sameBehavior(
              "3.5 manual roll: annotation on a pod",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldKeepRequestPendingWhilePodIsAnnotated"),
          new PodRow(
              "3.5 manual roll: annotation on the pod's owner",
              "Pods that started after the request are not restarted again, even if the roller crashes.",
              KUBERNETES_TEST_DIR,
              "PodStateMapperTest.shouldUseBestAvailableTimeForOwnerAnnotation"),
          new PodRow(
              "3.5 partially rolled after a crash",
              "Another roller replica resumes the roll without restarting any pod twice.",
              INTEGRATION_TEST_DIR,
              "PodRollIT.shouldFailOverWithoutRestartingPodTwiceWhenLeaderIsKilled"),
          sameBehavior(
              "3.5 an event for every restart, with its reasons",
              KUBERNETES_TEST_DIR,
              "KubernetesRollContextTest.shouldPublishRestartEventsOnPodAndOwner"),
          sameBehavior(
              "S3 crash loop, S4 image pull failure, S5 unschedulable: only one pod goes down",
              INTEGRATION_TEST_DIR,
              "PodRollIT.shouldHaltWithOneNodeDownWhenPodFailsToStart"),
          sameBehavior(
              "S3, S4, S5 after the fix: the failed pod restarts first and the roll completes",
              KUBERNETES_TEST_DIR,
              "PodRollTest.shouldHaltOnFailedPodAndRestartItFirstAfterFix"),
          sameBehavior(
              "S5 pending or unschedulable: the scheduler's message is reported",
              KUBERNETES_TEST_DIR,
              "KubernetesPlatformTest.shouldReportSchedulerMessageForUnschedulablePod"),
          sameBehavior(
              "the roll waits while a PodDisruptionBudget allows no evictions",
              INTEGRATION_TEST_DIR,
              "PodRollIT.shouldRecreateOutdatedPodsOneByOneWhenBudgetAllows"));

  private static final Comparator<String> ITEM_ORDER =
      Comparator.<String>comparingInt(item -> "PAQ3".indexOf(item.charAt(0)))
          .thenComparingInt(item -> item.startsWith("3") ? 0 : Integer.parseInt(item.substring(1)))
          .thenComparing(Comparator.naturalOrder());

  @Test
  void shouldCoverEveryChecklistItem() {
    List<String> numberedItems = new ArrayList<>();
    IntStream.rangeClosed(1, 43).mapToObj("P%02d"::formatted).forEach(numberedItems::add);
    IntStream.rangeClosed(1, 11).mapToObj(i -> "A" + i).forEach(numberedItems::add);
    IntStream.rangeClosed(1, 14).mapToObj(i -> "Q" + i).forEach(numberedItems::add);
    assertThat(testsByItem()).containsKeys(numberedItems.toArray(String[]::new));
    assertThat(testsByItem().keySet().stream().filter(item -> item.startsWith("3.4"))).hasSize(35);
    assertThat(testsByItem().keySet().stream().filter(item -> item.startsWith("3.7")))
        .hasSizeGreaterThanOrEqualTo(32);
  }

  @Test
  void shouldReferenceOnlyExistingPodTests() throws IOException {
    for (PodRow row : POD_ROWS) {
      int dot = row.test().indexOf('.');
      String fileName = row.test().substring(0, dot) + ".java";
      Path source;
      try (var files = Files.walk(Path.of("../..", row.dir()))) {
        source =
            files
                .filter(file -> file.endsWith(fileName))
                .findFirst()
                .orElseThrow(() -> new AssertionError("Cannot find " + fileName));
      }
      assertThat(Files.readString(source))
          .as(row.behavior())
          .contains("  void " + row.test().substring(dot + 1) + "(");
    }
  }

  @Test
  void shouldMatchGeneratedTable() throws IOException {
    List<String> expected = renderTable();
    if (Boolean.getBoolean("generate")) {
      Files.write(TABLE, expected);
    }
    assertThat(Files.readAllLines(TABLE))
        .as("generated page; update it with -Dgenerate=true")
        .isEqualTo(expected);
  }

  private static List<String> renderTable() {
    List<String> lines = new ArrayList<>();
    lines.add("# Strimzi parity");
    lines.add("");
    lines.addAll(
        """
        This page maps behaviors of Strimzi's `KafkaRoller` to the Sluice tests that cover them, and
        notes where Sluice intentionally differs. The IDs are Sluice's own.

        | ID | Area |
        | --- | --- |
        | P | Restart order and failure handling |
        | A | Partition availability checks |
        | Q | Controller quorum checks |
        | 3.4 | Config comparison |
        | 3.5 | Revisions, manual rolls and events |
        | 3.7 | Strimzi's public draft of a new roller |
        | S | System test scenarios |

        <!-- Generated by ParityDocsTest. Run it with -Dgenerate=true to update this page. -->

        ## Planner
        """
            .lines()
            .toList());
    lines.add("");
    lines.add("| Strimzi behavior | Sluice | Test |");
    lines.add("| --- | --- | --- |");
    testsByItem()
        .forEach(
            (item, test) -> {
              String difference = test.getAnnotation(StrimziParity.class).difference();
              String name = test.getDeclaringClass().getSimpleName() + "." + test.getName();
              lines.add(renderRow(describe(item), difference, name));
            });
    lines.add("");
    lines.add("## Kubernetes");
    lines.add("");
    lines.add("| Strimzi behavior | Sluice | Test |");
    lines.add("| --- | --- | --- |");
    POD_ROWS.forEach(row -> lines.add(renderRow(row.behavior(), row.difference(), row.test())));
    return lines;
  }

  private static String describe(String item) {
    return item.contains(" ")
        ? item
        : NUMBERED_ITEMS
            .lines()
            .filter(line -> line.startsWith(item + " "))
            .findFirst()
            .orElseThrow(() -> new AssertionError("No description for " + item));
  }

  private static String renderRow(String behavior, String difference, String test) {
    return "| %s | %s | `%s` |"
        .formatted(behavior, difference.isEmpty() ? "Same" : "**Differs.** " + difference, test);
  }

  private static PodRow sameBehavior(String behavior, String dir, String test) {
    return new PodRow(behavior, "", dir, test);
  }

  private record PodRow(String behavior, String difference, String dir, String test) {}

  private static Map<String, Method> testsByItem() {
    Map<String, Method> testsByItem = new TreeMap<>(ITEM_ORDER);
    TEST_CLASSES.stream()
        .flatMap(testClass -> Stream.of(testClass.getDeclaredMethods()))
        .filter(method -> method.isAnnotationPresent(StrimziParity.class))
        .forEach(
            method -> {
              for (String item : method.getAnnotation(StrimziParity.class).value()) {
                assertThat(testsByItem.put(item, method)).as("two tests for " + item).isNull();
              }
            });
    return testsByItem;
  }
}
