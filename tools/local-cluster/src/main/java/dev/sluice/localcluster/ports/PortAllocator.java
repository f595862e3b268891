// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import java.util.List;
import java.util.stream.IntStream;

/** Allocates listener ports for nodes. */
@FunctionalInterface
public interface PortAllocator {

  /** Returns the given number of distinct ports. */
  List<Integer> allocate(int count);

  /** Returns an allocator of random free ports. */
  static PortAllocator random() {
    return count -> IntStream.range(0, count).map(_ -> FreePorts.allocate()).boxed().toList();
  }
}
