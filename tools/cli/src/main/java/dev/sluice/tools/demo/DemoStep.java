// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * One step of a demo scenario.
 *
 * @param description the text printed before the step runs
 * @param printsProgress whether the action prints its own progress lines
 * @param endsEvent for the last of a group of steps, the group's name, and otherwise empty. The
 *     result shows the clients' longest pause in each group.
 */
record DemoStep(
    String description, boolean printsProgress, Action action, Optional<String> endsEvent) {

  DemoStep(String description, boolean printsProgress, Action action) {
    this(description, printsProgress, action, Optional.empty());
  }

  DemoStep ending(String event) {
    return new DemoStep(description, printsProgress, action, Optional.of(event));
  }

  /**
   * Whether a step behaved as expected.
   *
   * @param observations what Sluice reported, which is printed before the summary
   */
  record Result(boolean succeeded, String summary, List<String> observations) {

    static Result success(String summary) {
      return new Result(true, summary, List.of());
    }

    static Result failure(String summary) {
      return new Result(false, summary, List.of());
    }

    Result withObservations(List<String> lines) {
      return new Result(succeeded, summary, List.copyOf(lines));
    }
  }

  interface Action {
    Result run(DemoEnvironment env) throws IOException, InterruptedException;
  }
}
