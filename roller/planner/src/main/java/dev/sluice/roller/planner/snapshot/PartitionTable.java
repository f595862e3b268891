// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A compact table of the partitions of a cluster.
 *
 * <p>A partition with up to six replicas takes at most 16 bytes: one byte each for the replica
 * count and the current or last leader and, per replica, an ISR bit, an ELR bit and a two-byte node
 * index. The name and min ISR are stored per topic.
 *
 * <p>Immutable and thread-safe; each {@link #forEach} call has its own cursor.
 */
public final class PartitionTable {

  public static final PartitionTable EMPTY = builder().build();

  /** The maximum number of partitions, about twice that of the largest known clusters. */
  public static final int MAX_PARTITIONS = 4_000_000;

  /** The maximum number of distinct nodes that host replicas. */
  public static final int MAX_NODES = 65_535;

  private static final int HEADER_BYTES = 2;

  /** In place of the leader's position. The values below it encode the last leader's position. */
  private static final int NO_LEADER = -1;

  private static final int MIN_CHUNK_BYTES = 1 << 9;
  private static final int MAX_CHUNK_BYTES = 1 << 16;

  private final List<byte[]> chunks;
  private final List<Run> runs;
  private final int[] nodeIds;
  private final int[] outOfSyncCounts;
  private final int count;
  private final int fragileCount;
  private final long sizeInBytes;
  private final PartitionVisibility visibility;
  private final Map<Integer, ReplicationStatus> replication;
  private final Map<Integer, Set<String>> catchingUp;
  private final Set<String> tieredTopics;
  private final Set<Integer> leaderIds;
  private final Set<Integer> preferredIds;
  private final Set<Integer> preferredLeaderIds;

  private PartitionTable(Builder builder) {
    this.chunks = List.copyOf(builder.chunks);
    this.runs = List.copyOf(builder.runs);
    this.nodeIds = Arrays.copyOf(builder.nodeIds, builder.nodeCount);
    this.outOfSyncCounts = Arrays.copyOf(builder.outOfSyncCounts, builder.nodeCount);
    this.count = builder.count;
    this.fragileCount = builder.fragileCount;
    this.sizeInBytes = builder.sizeInBytes;
    this.visibility = builder.visibility;
    this.replication = Map.copyOf(builder.replication);
    this.catchingUp = Map.copyOf(builder.catchingUp);
    this.tieredTopics = Set.copyOf(builder.tieredTopics);
    this.leaderIds = builder.idsOf(builder.leaders);
    this.preferredIds = builder.idsOf(builder.preferred);
    this.preferredLeaderIds = builder.idsOf(builder.preferredLeaders);
  }

  /** Consecutive partitions of one topic and the position of their encoded data. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared, and never modified.
  private record Run(
      String topic,
      int[] minIsrs,
      boolean uncleanElection,
      int firstPartition,
      int length,
      int chunk,
      int offset) {}

  public static Builder builder() {
    return new Builder();
  }

  public PartitionVisibility visibility() {
    return visibility;
  }

  public int count() {
    return count;
  }

  /** Returns the number of {@linkplain PartitionCursor#isFragile fragile} partitions. */
  public int fragileCount() {
    return fragileCount;
  }

  /** Returns what the high watermarks of a broker's partitions have shown since its restart. */
  public ReplicationStatus replication(int brokerId) {
    return replication.getOrDefault(brokerId, ReplicationStatus.IDLE);
  }

  /**
   * Returns whether the replica of a changed broker is in the ISR, but has not been seen to have
   * the records that the leader accepted while the partition was below min ISR.
   */
  public boolean isCatchingUp(PartitionCursor partition, int brokerId) {
    Set<String> names = catchingUp.get(brokerId);
    return names != null && names.contains(partition.name());
  }

  /** Returns the names of the topics with {@code remote.storage.enable=true}. */
  public Set<String> tieredTopics() {
    return tieredTopics;
  }

  /** Returns whether {@link PartitionCursor#allowsUncleanElection} holds for any partition. */
  public boolean allowsUncleanElections() {
    return runs.stream().anyMatch(Run::uncleanElection);
  }

  /** Returns whether the broker leads a partition that has other replicas. */
  public boolean leadsFollowers(int brokerId) {
    return leaderIds.contains(brokerId);
  }

  /** Returns whether the broker is the preferred leader of a partition that has other replicas. */
  public boolean isPreferredByFollowers(int brokerId) {
    return preferredIds.contains(brokerId);
  }

  /** Returns whether the broker leads a partition that prefers it and has other replicas. */
  public boolean leadsFollowersAsPreferred(int brokerId) {
    return preferredLeaderIds.contains(brokerId);
  }

  public boolean hasCatchingUpReplicas() {
    return !catchingUp.isEmpty();
  }

  /** Returns the encoded size of the partitions, excluding topic names. */
  public long sizeInBytes() {
    return sizeInBytes;
  }

  /** Returns the IDs of the nodes that host replicas, in order of first appearance. */
  public int[] nodeIds() {
    return nodeIds.clone();
  }

  /** Returns the number of the node's replicas that have a leader but are not in the ISR. */
  public int outOfSyncCount(int nodeId) {
    for (int i = 0; i < nodeIds.length; i++) {
      if (nodeIds[i] == nodeId) {
        return outOfSyncCounts[i];
      }
    }
    return 0;
  }

  /** Returns whether any partition has a leader, and a replica that is not in the ISR. */
  public boolean hasOutOfSyncReplicas() {
    return Arrays.stream(outOfSyncCounts).anyMatch(replicas -> replicas > 0);
  }

  /** Returns the names of all partitions that match, however many they are. */
  public Set<String> names(Predicate<PartitionCursor> filter) {
    Set<String> names = new HashSet<>();
    forEach(
        partition -> {
          if (filter.test(partition)) {
            names.add(partition.name());
          }
        });
    return names;
  }

  /** Visits every partition in insertion order. */
  public void forEach(Consumer<PartitionCursor> visitor) {
    PartitionCursor cursor = new PartitionCursor(nodeIds);
    for (Run run : runs) {
      cursor.topic = run.topic;
      cursor.minIsrs = run.minIsrs;
      cursor.uncleanElection = run.uncleanElection;
      int chunk = run.chunk;
      int offset = run.offset;
      byte[] buffer = chunks.get(chunk);
      for (int i = 0; i < run.length; i++) {
        if (offset == buffer.length || buffer[offset] == 0) {
          buffer = chunks.get(++chunk);
          offset = 0;
        }
        cursor.partition = run.firstPartition + i;
        offset = read(buffer, offset, cursor);
        visitor.accept(cursor);
      }
    }
  }

  private static int read(byte[] buffer, int start, PartitionCursor cursor) {
    int replicaCount = buffer[start];
    int maskBytes = (replicaCount + 7) >>> 3;
    int position = start + HEADER_BYTES + 2 * maskBytes;
    int leader = buffer[start + 1];
    cursor.leaderPosition = Math.max(leader, NO_LEADER);
    cursor.lastLeaderPosition = leader < NO_LEADER ? NO_LEADER - 1 - leader : NO_LEADER;
    cursor.replicaCount = replicaCount;
    for (int i = 0; i < replicaCount; i++) {
      int inSync = (buffer[start + HEADER_BYTES + (i >>> 3)] >>> (i & 7)) & 1;
      int eligible = (buffer[start + HEADER_BYTES + maskBytes + (i >>> 3)] >>> (i & 7)) & 1;
      cursor.flags[i] = (byte) (inSync | (eligible << 1));
      cursor.nodeIndexes[i] = ((buffer[position] & 0xff) << 8) | (buffer[position + 1] & 0xff);
      position += 2;
    }
    return position;
  }

  /** Encodes partitions as they are added, without retaining the input arrays. */
  public static final class Builder {
    private final List<byte[]> chunks = new ArrayList<>();
    private final List<Run> runs = new ArrayList<>();
    private final Map<Integer, Integer> indexByNodeId = new HashMap<>();
    private int[] nodeIds = new int[16];
    private int[] outOfSyncCounts = new int[16];
    private int nodeCount;
    private int count;
    private int fragileCount;
    private long sizeInBytes;
    private byte[] currentChunk = new byte[0];
    private int chunkOffset;
    private String topic = "";
    private int[] minIsrs = {1};
    private boolean uncleanElection;
    private int runFirst;
    private int runLength;
    private int runChunk;
    private int runOffset;
    private PartitionVisibility visibility = PartitionVisibility.COMPLETE;
    private final Map<Integer, ReplicationStatus> replication = new HashMap<>();
    private final Map<Integer, Set<String>> catchingUp = new HashMap<>();
    private final Set<String> tieredTopics = new HashSet<>();

    // By node index, and only for partitions that have more than one replica.
    private final BitSet leaders = new BitSet();
    private final BitSet preferred = new BitSet();
    private final BitSet preferredLeaders = new BitSet();

    private Builder() {}

    /**
     * Starts a topic.
     *
     * @param minIsrs every value of {@code min.insync.replicas} that a leader may apply; at least
     *     one
     */
    public Builder topic(String name, int... minIsrs) {
      endRun();
      this.topic = name;
      this.uncleanElection = false;
      int[] sorted = minIsrs.clone();
      Arrays.sort(sorted);
      // Most topics have the same values, so they share one array.
      this.minIsrs = Arrays.equals(sorted, this.minIsrs) ? this.minIsrs : sorted;
      return this;
    }

    /** Marks the current topic as one that uses tiered storage. */
    public Builder tiered() {
      tieredTopics.add(topic);
      return this;
    }

    /** Sets whether Kafka may elect an out-of-sync replica of the current topic. */
    public Builder uncleanElections(boolean allowed) {
      this.uncleanElection = allowed;
      return this;
    }

    /** Adds a partition for which Kafka has noted no last leader. */
    public Builder partition(int partition, int leader, int[] replicas, int[] isr, int[] eligible) {
      return partition(partition, leader, replicas, isr, eligible, NO_LEADER);
    }

    /**
     * Adds a partition to the current topic.
     *
     * @param leader the leader's node ID, or -1 if there is none
     * @param replicas the node IDs, at most {@link PartitionCursor#MAX_REPLICAS}
     * @param isr the ISR; members that are not replicas are ignored
     * @param eligible the eligible leader replicas (KIP-966)
     * @param lastLeader the node ID of an offline partition's last known leader (KIP-966), or -1
     * @throws IllegalArgumentException if the partition has no replica or too many, or the table is
     *     full
     */
    public Builder partition(
        int partition, int leader, int[] replicas, int[] isr, int[] eligible, int lastLeader) {
      int replicaCount = replicas.length;
      if (replicaCount == 0
          || replicaCount > PartitionCursor.MAX_REPLICAS
          || count == MAX_PARTITIONS) {
        throw new IllegalArgumentException(
            "Only 1 to %d replicas per partition and %d partitions are supported: %d replicas in %s-%d, %d partitions in total"
                .formatted(
                    PartitionCursor.MAX_REPLICAS,
                    MAX_PARTITIONS,
                    replicaCount,
                    topic,
                    partition,
                    count + 1));
      }
      int maskBytes = (replicaCount + 7) >>> 3;
      int length = HEADER_BYTES + 2 * maskBytes + 2 * replicaCount;
      if (chunkOffset + length > currentChunk.length) {
        int chunkSize = Math.clamp(2L * currentChunk.length, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
        currentChunk = new byte[chunkSize];
        chunks.add(currentChunk);
        chunkOffset = 0;
      }
      if (runLength == 0 || partition != runFirst + runLength) {
        endRun();
        runFirst = partition;
        runChunk = chunks.size() - 1;
        runOffset = chunkOffset;
      }
      write(leader, replicas, isr, eligible, maskBytes);
      currentChunk[chunkOffset + 1] = encodeLeader(replicas, leader, lastLeader);
      chunkOffset += length;
      sizeInBytes += length;
      runLength++;
      count++;
      fragileCount += replicaCount <= minIsrs[minIsrs.length - 1] ? 1 : 0;
      return this;
    }

    public Builder visibility(PartitionVisibility visibility) {
      this.visibility = visibility;
      return this;
    }

    public Builder replication(int brokerId, ReplicationStatus status) {
      replication.put(brokerId, status);
      return this;
    }

    /** Names the partitions on which a broker {@linkplain #isCatchingUp is catching up}. */
    public Builder catchingUp(int brokerId, Set<String> partitionNames) {
      if (!partitionNames.isEmpty()) {
        catchingUp.put(brokerId, Set.copyOf(partitionNames));
      }
      return this;
    }

    public PartitionTable build() {
      endRun();
      return new PartitionTable(this);
    }

    private void write(int leader, int[] replicas, int[] isr, int[] eligible, int maskBytes) {
      int replicaCount = replicas.length;
      currentChunk[chunkOffset] = (byte) replicaCount;
      for (int i = 0; i < replicaCount; i++) {
        int index = getOrAddIndex(replicas[i]);
        if (replicaCount > 1) {
          noteLeadership(index, /* leads= */ replicas[i] == leader, /* isPreferred= */ i == 0);
        }
        int bit = 1 << (i & 7);
        if (contains(isr, replicas[i])) {
          currentChunk[chunkOffset + HEADER_BYTES + (i >>> 3)] |= (byte) bit;
        } else {
          outOfSyncCounts[index] += leader < 0 ? 0 : 1;
          if (contains(eligible, replicas[i])) {
            currentChunk[chunkOffset + HEADER_BYTES + maskBytes + (i >>> 3)] |= (byte) bit;
          }
        }
        int position = chunkOffset + HEADER_BYTES + 2 * maskBytes + 2 * i;
        currentChunk[position] = (byte) (index >>> 8);
        currentChunk[position + 1] = (byte) index;
      }
    }

    private static byte encodeLeader(int[] replicas, int leader, int lastLeader) {
      int encoded = NO_LEADER;
      for (int i = 0; i < replicas.length; i++) {
        if (replicas[i] == leader) {
          return (byte) i;
        }
        if (replicas[i] == lastLeader) {
          encoded = NO_LEADER - 1 - i;
        }
      }
      return (byte) encoded;
    }

    private void noteLeadership(int index, boolean leads, boolean isPreferred) {
      if (leads) {
        leaders.set(index);
      }
      if (isPreferred) {
        preferred.set(index);
      }
      if (leads && isPreferred) {
        preferredLeaders.set(index);
      }
    }

    private Set<Integer> idsOf(BitSet indexes) {
      return Set.copyOf(indexes.stream().mapToObj(index -> nodeIds[index]).toList());
    }

    private int getOrAddIndex(int nodeId) {
      Integer existing = indexByNodeId.get(nodeId);
      if (existing != null) {
        return existing;
      }
      if (nodeCount == MAX_NODES) {
        throw new IllegalArgumentException(
            "Cannot add node " + nodeId + ": at most " + MAX_NODES + " nodes are supported");
      }
      if (nodeCount == nodeIds.length) {
        nodeIds = Arrays.copyOf(nodeIds, 2 * nodeCount);
        outOfSyncCounts = Arrays.copyOf(outOfSyncCounts, 2 * nodeCount);
      }
      nodeIds[nodeCount] = nodeId;
      indexByNodeId.put(nodeId, nodeCount);
      return nodeCount++;
    }

    private void endRun() {
      if (runLength > 0) {
        runs.add(
            new Run(topic, minIsrs, uncleanElection, runFirst, runLength, runChunk, runOffset));
      }
      runLength = 0;
    }

    private static boolean contains(int[] values, int target) {
      for (int value : values) {
        if (value == target) {
          return true;
        }
      }
      return false;
    }
  }
}
