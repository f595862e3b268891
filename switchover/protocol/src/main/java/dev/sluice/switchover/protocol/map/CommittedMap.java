package dev.sluice.switchover.protocol.map;

/**
 * The content of the {@code targetCluster.map} file: all that an instance needs after a move.
 * Immutable.
 *
 * @param producers the text of the commit's {@link ProducerTable}
 */
public record CommittedMap(ClientMap clientMap, String producers) {

  private record FileJson(String id, ClientMap.MapJson map, String producers) {}

  /**
   * Parses the result of {@link #format}.
   *
   * @throws IllegalArgumentException if the text has another format, or its map has been edited
   */
  public static CommittedMap parse(String text) {
    var json = RecordJson.parse(text, FileJson.class);
    var map = ClientMap.of(json.map());
    if (!map.id().equals(json.id())) {
      throw new IllegalArgumentException("the map does not match its ID");
    }
    return new CommittedMap(map, json.producers());
  }

  /** Returns one line of JSON. */
  public String format() {
    return RecordJson.format(new FileJson(clientMap.id(), clientMap.toJson(), producers));
  }
}
