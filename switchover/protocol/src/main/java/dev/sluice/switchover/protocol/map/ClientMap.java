package dev.sluice.switchover.protocol.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The map that clients are served with: the composition of the maps of all moves so far. Immutable.
 *
 * @param earlierIds the IDs of the maps that clients had after each earlier move, oldest first
 */
public record ClientMap(List<String> earlierIds, SwitchoverMap map) {

  private static final int ID_BYTES = 8;

  record TopicJson(
      String sourceId, String targetId, List<Long> deltas, Map<Integer, Long> floors) {}

  record MapJson(
      List<String> earlierIds,
      String sourceClusterId,
      String targetClusterId,
      String prefix,
      int epochShift,
      Map<String, TopicJson> topics) {}

  public ClientMap {
    earlierIds = List.copyOf(earlierIds);
  }

  /** Returns the map of a first move. */
  public static ClientMap first(SwitchoverMap measured) {
    return new ClientMap(List.of(), measured);
  }

  /** Returns the map after one more move. */
  public ClientMap andThen(SwitchoverMap measured) {
    return new ClientMap(
        Stream.concat(earlierIds.stream(), Stream.of(id())).toList(), map.andThen(measured));
  }

  /**
   * Returns 16 hexadecimal digits of a hash of the whole map. Each call computes the hash again,
   * which is slow for many topics.
   */
  public String id() {
    try {
      var digest =
          MessageDigest.getInstance("SHA-256").digest(RecordJson.format(toJson()).getBytes(UTF_8));
      return HexFormat.of().formatHex(digest, 0, ID_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /** Returns the ID of the map that the source was served with, or an empty string. */
  public String previousId() {
    return earlierIds.isEmpty() ? "" : earlierIds.getLast();
  }

  /** Returns whether the ID is that of this map or of an earlier move's map. */
  public boolean includes(String mapId) {
    return earlierIds.contains(mapId) || id().equals(mapId);
  }

  MapJson toJson() {
    var topics = new TreeMap<String, TopicJson>();
    map.topics()
        .forEach(
            (name, topic) ->
                topics.put(
                    name,
                    new TopicJson(
                        topic.sourceId().toString(),
                        topic.targetId().toString(),
                        topic.deltas(),
                        topic.floors())));
    return new MapJson(
        earlierIds,
        map.sourceClusterId(),
        map.targetClusterId(),
        map.prefix(),
        map.epochShift(),
        topics);
  }

  static ClientMap of(MapJson json) {
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    json.topics()
        .forEach(
            (name, topic) ->
                topics.put(
                    name,
                    new SwitchoverMap.Topic(
                        Uuid.fromString(topic.sourceId()),
                        Uuid.fromString(topic.targetId()),
                        topic.deltas(),
                        topic.floors())));
    return new ClientMap(
        json.earlierIds(),
        new SwitchoverMap(
            json.sourceClusterId(),
            json.targetClusterId(),
            json.prefix(),
            json.epochShift(),
            topics));
  }
}
