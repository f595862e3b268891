// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogTailTest {

  @Test
  void shouldKeepErrorThatSluicesOwnActivityFollows() {
    var noise =
        """
        INFO Successfully authenticated client: authenticationID=sluice@EXAMPLE.COM
        INFO Changing CONTROLLER_MUTATION quota for user sluice-roll-lock client-id a to 1
        INFO Quota types enabled has been changed to 4
        """;

    assertThat(LogTail.of("INFO Started\nERROR Disk failed\n" + noise.repeat(74), 1))
        .containsExactly("ERROR Disk failed");
  }
}
