// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;

/** Applies events to sample states. */
final class TransitionTester {

  private TransitionTester() {}

  static ResultAssert when(String stateName, LifecycleEvent event) {
    return new ResultAssert(LifecycleStateMachine.handle(LifecycleSamples.state(stateName), event));
  }

  record ResultAssert(TransitionResult result) {

    ResultAssert assertState(VirtualClusterState expected) {
      assertThat(result)
          .isInstanceOfSatisfying(
              TransitionResult.Transitioned.class,
              transitioned -> assertThat(transitioned.state()).isEqualTo(expected));
      return this;
    }

    void assertActions(LifecycleAction... actions) {
      assertThat(result.actions()).isEqualTo(List.of(actions));
    }
  }
}
