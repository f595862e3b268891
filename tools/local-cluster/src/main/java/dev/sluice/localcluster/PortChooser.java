package dev.sluice.localcluster;

import java.util.List;
import java.util.stream.IntStream;

/** Allocates listener ports for nodes. */
@FunctionalInterface
interface PortChooser {

  /** Returns the given number of distinct ports. */
  List<Integer> choose(int count);

  /** Returns an allocator of random free ports. */
  static PortChooser byChance() {
    return count -> IntStream.range(0, count).map(_ -> FreePorts.one()).boxed().toList();
  }
}
