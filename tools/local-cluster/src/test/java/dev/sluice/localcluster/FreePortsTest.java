package dev.sluice.localcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FreePortsTest {

  @Test
  void shouldAllocateLargeRangeAfterManySinglePorts() {
    var singlePorts = IntStream.range(0, 500).mapToObj(_ -> FreePorts.allocate()).toList();

    int first = FreePorts.allocateRange(1_000);

    assertThat(singlePorts)
        .doesNotHaveDuplicates()
        .noneMatch(port -> port >= first && port < first + 1_000);
  }
}
