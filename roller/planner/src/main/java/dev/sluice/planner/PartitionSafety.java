package dev.sluice.planner;

import dev.sluice.planner.batching.BatchConstraints;
import dev.sluice.planner.snapshot.PartitionCursor;
import dev.sluice.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks that restarts leave every partition with enough in-sync replicas.
 *
 * <p>A replica counts only if it is in the ISR and its node is serving, because a failed broker can
 * stay in the ISR until its session times out.
 */
final class PartitionSafety {

  /** The maximum number of partitions listed in one block reason or warning. */
  static final int NAMED_MAX = 8;

  private final PartitionTable partitions;
  private final Map<Integer, NodeAssessment> servers;
  private final int margin;
  private final int[] ids;
  private final boolean[] counts;
  private final boolean[] stopped;
  private final boolean[] idle;
  private final boolean[] returning;
  private final boolean[] assumedBack;
  private int marginReduced;
  private List<Integer> surveyed = List.of();
  private SortedMap<Integer, List<BlockReason>> blocks = new TreeMap<>();
  private BatchConstraints.Builder puzzle = BatchConstraints.builder(0);

  /**
   * Creates the checks for one snapshot.
   *
   * @param assumedBack nodes whose replicas are all assumed to be in sync, for planning later steps
   */
  PartitionSafety(
      PartitionTable partitions,
      Map<Integer, NodeAssessment> servers,
      int margin,
      Set<Integer> assumedBack) {
    this.partitions = partitions;
    this.servers = servers;
    this.margin = margin;
    this.ids = partitions.servers();
    this.counts = new boolean[ids.length];
    this.stopped = new boolean[ids.length];
    this.idle = new boolean[ids.length];
    this.returning = new boolean[ids.length];
    this.assumedBack = new boolean[ids.length];
    for (int i = 0; i < ids.length; i++) {
      NodeAssessment server = servers.get(ids[i]);
      if (server == null) {
        continue; // The replicas of an unobserved node do not count.
      }
      this.assumedBack[i] = assumedBack.contains(ids[i]);
      counts[i] = server.condition().counts() || this.assumedBack[i];
      boolean notReady = server.condition() instanceof NodeState.NotReady;
      stopped[i] = server.condition() instanceof NodeState.NotRunning;
      idle[i] = stopped[i] || (notReady && server.fenced());
      returning[i] = stopped[i] || notReady;
    }
  }

  /**
   * Returns the number of partitions in the last scan that have too few replicas for the margin.
   */
  int marginReduced() {
    return marginReduced;
  }

  /**
   * Returns the reasons that block each candidate's individual restart, omitting unblocked
   * candidates. Scans all partitions and caches the result until the candidates change.
   */
  SortedMap<Integer, List<BlockReason>> blocks(List<Integer> candidates) {
    survey(candidates);
    return blocks;
  }

  /**
   * Returns the constraints on restarting the candidates together. Each must be safe to restart
   * alone.
   */
  BatchConstraints puzzle(List<Integer> candidates, int sizeMax) {
    survey(candidates);
    // Brokers that are exempt from the visibility rule may share a hidden partition.
    boolean complete = candidates.stream().allMatch(partitions.visibility()::covers);
    return puzzle.build(complete ? sizeMax : 1);
  }

  private void survey(List<Integer> candidates) {
    if (candidates.equals(surveyed)) {
      return;
    }
    int[] nodes = nodes(candidates);
    int[] together = new int[PartitionCursor.REPLICAS_MAX];
    Findings thin = new Findings();
    Findings last = new Findings();
    BatchConstraints.Builder limits = BatchConstraints.builder(candidates.size());
    marginReduced = 0;
    partitions.forEach(
        partition -> {
          if (partition.constrains()) {
            marginReduced += usedMargin(partition) < margin ? 1 : 0;
            int present = present(partition);
            int slack = present - floor(partition);
            look(partition, nodes, thin, last);
            int count = slack < 1 ? 0 : members(partition, nodes, together);
            limits.atMost(slack, together, count);
          }
        });
    blocks = new TreeMap<>();
    thin.named.forEach(
        (server, named) ->
            add(server, new BlockReason.PartitionsTooThin(named, thin.count(server))));
    last.named.forEach(
        (server, named) -> add(server, new BlockReason.MayBeLastLeader(named, last.count(server))));
    puzzle = limits;
    surveyed = List.copyOf(candidates);
  }

  PartitionTable read() {
    return partitions;
  }

  /**
   * Partitions that drop below min ISR in any restart order, because they have no spare replica.
   *
   * @param named a sample of the partition names
   */
  record NoneToSpare(List<String> named, int count) {}

  NoneToSpare withNoneToSpare(Set<Integer> targets) {
    List<String> named = new ArrayList<>();
    int[] found = {0};
    int[] nodes = nodes(List.copyOf(targets));
    if (partitions.withNoneToSpare() > 0) {
      partitions.forEach(
          partition -> {
            if (!partition.constrains() && loses(partition, nodes)) {
              found[0]++;
              if (named.size() < NAMED_MAX) {
                named.add(partition.topic() + "-" + partition.number());
              }
            }
          });
    }
    return new NoneToSpare(named, found[0]);
  }

  private boolean loses(PartitionCursor partition, int[] nodes) {
    for (int i = 0; i < partition.size(); i++) {
      int index = partition.index(i);
      if (nodes[index] >= 0 && !stopped[index] && partition.inSync(i)) {
        return true;
      }
    }
    return false;
  }

  /** Stores the indexes of the candidates in the partition's live ISR and returns their number. */
  int members(PartitionCursor partition, int[] nodes, int[] into) {
    int count = 0;
    for (int i = 0; i < partition.size(); i++) {
      int index = partition.index(i);
      if (nodes[index] >= 0 && in(partition, i) && counts[index]) {
        into[count++] = nodes[index];
      }
    }
    return count;
  }

  /** Returns the number of in-sync replicas that the partition must keep. */
  int floor(PartitionCursor partition) {
    return partition.minimum() + usedMargin(partition);
  }

  int present(PartitionCursor partition) {
    int present = 0;
    for (int i = 0; i < partition.size(); i++) {
      present += in(partition, i) && counts[partition.index(i)] ? 1 : 0;
    }
    return present;
  }

  /** Maps each node index of the partition table to its index in {@code candidates}, or to -1. */
  int[] nodes(List<Integer> candidates) {
    Map<Integer, Integer> numbers = new HashMap<>();
    for (int i = 0; i < candidates.size(); i++) {
      numbers.put(candidates.get(i), i);
    }
    int[] nodes = new int[ids.length];
    Arrays.setAll(nodes, i -> numbers.getOrDefault(ids[i], -1));
    return nodes;
  }

  PartitionIsrStatus standing(PartitionCursor partition) {
    SortedMap<Integer, String> missing = new TreeMap<>();
    for (int i = 0; i < partition.size(); i++) {
      int index = partition.index(i);
      if (!in(partition, i) || !counts[index]) {
        NodeAssessment server = servers.get(ids[index]);
        missing.put(
            ids[index],
            server == null
                ? "which nobody looks at"
                : counts[index]
                    ? "out of sync, " + server.condition().sentence()
                    : server.condition().sentence());
      }
    }
    return new PartitionIsrStatus(
        partition.topic(),
        partition.number(),
        partition.replicas(),
        partition.inSync(),
        partition.minimum(),
        usedMargin(partition),
        missing);
  }

  private void look(PartitionCursor partition, int[] nodes, Findings thin, Findings last) {
    int present = present(partition);
    int floor = floor(partition);
    for (int i = 0; i < partition.size(); i++) {
      int index = partition.index(i);
      if (nodes[index] < 0 || stopped[index]) {
        continue; // Starting a stopped node cannot shrink the ISR.
      }
      boolean takesAway = in(partition, i) && !idle[index];
      int left = present - (takesAway && counts[index] ? 1 : 0);
      boolean tooThin = left < floor && (takesAway || !returning[index]);
      if (tooThin) {
        thin.add(ids[index], partition);
      }
      if (partition.eligible(i) && present < partition.minimum()) {
        last.add(ids[index], partition);
      }
    }
  }

  private boolean in(PartitionCursor partition, int position) {
    return partition.inSync(position) || assumedBack[partition.index(position)];
  }

  private int usedMargin(PartitionCursor partition) {
    return Math.clamp(partition.size() - partition.minimum() - 1, 0, margin);
  }

  private void add(int server, BlockReason block) {
    blocks.computeIfAbsent(server, _ -> new ArrayList<>()).add(block);
  }

  /** Counts the partitions that block each node and keeps a few examples. */
  private final class Findings {
    private final SortedMap<Integer, List<PartitionIsrStatus>> named = new TreeMap<>();
    private final Map<Integer, Integer> counts = new HashMap<>();

    void add(int server, PartitionCursor partition) {
      counts.merge(server, 1, Integer::sum);
      List<PartitionIsrStatus> some = named.computeIfAbsent(server, _ -> new ArrayList<>());
      if (some.size() < NAMED_MAX) {
        some.add(standing(partition));
      }
    }

    int count(int server) {
      return counts.getOrDefault(server, 0);
    }
  }
}
