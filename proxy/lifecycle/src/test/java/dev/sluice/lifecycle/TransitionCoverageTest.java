package dev.sluice.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Verifies that every transition is covered by a test. */
class TransitionCoverageTest {

  @Test
  void shouldCoverEveryTransitionWithNamedTest() throws ReflectiveOperationException {
    var covered = new TreeSet<TransitionEdge>();
    var initialization = new InitializationTransitionsTest();
    var reload = new ReloadTransitionsTest();
    var drain = new DrainTransitionsTest();
    runTestsOf(initialization);
    runTestsOf(reload);
    runTestsOf(drain);
    covered.addAll(initialization.tester.coveredEdges());
    covered.addAll(reload.tester.coveredEdges());
    covered.addAll(drain.tester.coveredEdges());
    assertThat(covered).isEqualTo(TransitionEdge.all());
  }

  private static void runTestsOf(Object testInstance) throws ReflectiveOperationException {
    for (var method : testInstance.getClass().getDeclaredMethods()) {
      if (method.isAnnotationPresent(Test.class)) {
        method.invoke(testInstance);
      }
    }
  }
}
