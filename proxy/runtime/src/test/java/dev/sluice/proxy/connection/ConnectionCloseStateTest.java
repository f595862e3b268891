package dev.sluice.proxy.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.connection.ConnectionCloseState.Action;
import org.junit.jupiter.api.Test;

class ConnectionCloseStateTest {

  /** The client has closed its output and nothing is pending. */
  private static final ConnectionCloseState DONE =
      new ConnectionCloseState(true, false, false, false, false, false, false, 0);

  @Test
  void shouldCloseWhenHalfClosedClientHasAllResponses() {
    assertThat(DONE.nextAction()).isEqualTo(Action.CLOSE);
  }

  @Test
  void shouldShutDownBrokerOutputWhenResponsesArePending() {
    assertThat(
            new ConnectionCloseState(true, false, false, false, false, false, false, 2)
                .nextAction())
        .isEqualTo(Action.SHUTDOWN_UPSTREAM_OUTPUT);
  }

  @Test
  void shouldDoNothingWhileClientInputIsOpen() {
    assertThat(
            new ConnectionCloseState(false, false, false, false, false, false, false, 0)
                .nextAction())
        .isEqualTo(Action.NONE);
  }

  @Test
  void shouldDoNothingWhileRequestsAwaitBroker() {
    assertThat(
            new ConnectionCloseState(true, false, true, false, false, false, false, 0).nextAction())
        .isEqualTo(Action.NONE);
    assertThat(
            new ConnectionCloseState(true, true, false, true, false, false, false, 0).nextAction())
        .isEqualTo(Action.NONE);
  }

  @Test
  void shouldDoNothingWhileQuiescingOrClosing() {
    assertThat(
            new ConnectionCloseState(true, false, false, false, false, true, false, 0).nextAction())
        .isEqualTo(Action.NONE);
    assertThat(
            new ConnectionCloseState(true, false, false, false, false, false, true, 0).nextAction())
        .isEqualTo(Action.NONE);
  }

  @Test
  void shouldFinishWhenClientIsClosedAndRequestsAreFlushed() {
    assertThat(DONE.isComplete()).isFalse();
    assertThat(
            new ConnectionCloseState(true, true, false, false, false, false, true, 1).isComplete())
        .isFalse();
    assertThat(
            new ConnectionCloseState(true, true, false, false, true, false, true, 1).isComplete())
        .isTrue();
  }
}
