package dev.sluice.audit;

import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The clients selected for an audit. Selecting a consumer also selects its producer.
 *
 * @param names the client names, in the order given
 */
public record ClientSelection(Set<String> names) {

  /** Every Java client. */
  public static final ClientSelection JAVA = new ClientSelection(JavaClientType.names());

  /** Every non-Java client. */
  public static final ClientSelection PROGRAMS = new ClientSelection(ExternalClientType.names());

  public static final ClientSelection ALL =
      new ClientSelection(
          Stream.of(JAVA, PROGRAMS).map(ClientSelection::names).flatMap(Set::stream).toList());

  private ClientSelection(Collection<String> names) {
    this(new LinkedHashSet<>(names));
  }

  /**
   * Parses a comma-separated list of client names, {@code all}, {@code java} and {@code others}.
   */
  public static ClientSelection parse(String text) {
    var names = new LinkedHashSet<String>();
    for (String word : text.split(",", -1)) {
      names.addAll(named(word.strip()));
    }
    return new ClientSelection(names);
  }

  private static Collection<String> named(String word) {
    return switch (word) {
      case "all" -> ALL.names();
      case "java" -> JAVA.names();
      case "others" -> PROGRAMS.names();
      default -> {
        if (!ALL.names().contains(word)) {
          throw new IllegalArgumentException(
              "Expected all, java, others or some of %s, found '%s'"
                  .formatted(String.join(", ", ALL.names()), word));
        }
        yield List.of(word);
      }
    };
  }

  List<JavaClientType> java() {
    return Arrays.stream(JavaClientType.values()).filter(this::takes).toList();
  }

  List<ExternalClientType> programs() {
    return Arrays.stream(ExternalClientType.values())
        .filter(program -> names.contains(program.clientName()))
        .toList();
  }

  private boolean takes(JavaClientType client) {
    return names.contains(client.clientName())
        || Arrays.stream(JavaClientType.values())
            .filter(reader -> names.contains(reader.clientName()))
            .anyMatch(reader -> reader.readsFrom().filter(client::equals).isPresent());
  }
}
