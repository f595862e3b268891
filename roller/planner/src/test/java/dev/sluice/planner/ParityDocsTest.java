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
 * Verifies that every Strimzi checklist item has a test, and generates
 * docs/design/strimzi-parity.md.
 */
class ParityDocsTest {

  private static final Path TABLE = Path.of("../../docs/design/strimzi-parity.md");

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
        notes where Sluice intentionally differs. The IDs are Sluice's own. Where a row has only an ID,
        the test name describes the scenario.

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
              lines.add(renderRow(item, difference, name));
            });
    lines.add("");
    lines.add("## Kubernetes");
    lines.add("");
    lines.add("| Strimzi behavior | Sluice | Test |");
    lines.add("| --- | --- | --- |");
    POD_ROWS.forEach(row -> lines.add(renderRow(row.behavior(), row.difference(), row.test())));
    return lines;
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
