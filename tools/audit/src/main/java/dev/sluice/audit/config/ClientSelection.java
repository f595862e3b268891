// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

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
  public static final ClientSelection JAVA = new ClientSelection(JavaClientProfile.names());

  /** Every non-Java client. */
  public static final ClientSelection EXTERNAL = new ClientSelection(ExternalClientType.names());

  public static final ClientSelection ALL =
      new ClientSelection(
          Stream.of(JAVA, EXTERNAL).map(ClientSelection::names).flatMap(Set::stream).toList());

  private ClientSelection(Collection<String> names) {
    this(new LinkedHashSet<>(names));
  }

  /**
   * Parses a comma-separated list of client names, {@code all}, {@code java} and {@code others}.
   */
  public static ClientSelection parse(String text) {
    var names = new LinkedHashSet<String>();
    for (String token : text.split(",", -1)) {
      names.addAll(expand(token.strip()));
    }
    return new ClientSelection(names);
  }

  private static Collection<String> expand(String token) {
    return switch (token) {
      case "all" -> ALL.names();
      case "java" -> JAVA.names();
      case "others" -> EXTERNAL.names();
      default -> {
        if (!ALL.names().contains(token)) {
          throw new IllegalArgumentException(
              "Unknown client '%s'. Valid values: all, java, others, %s"
                  .formatted(token, String.join(", ", ALL.names())));
        }
        yield List.of(token);
      }
    };
  }

  public List<JavaClientProfile> javaClients() {
    return Arrays.stream(JavaClientProfile.values()).filter(this::includes).toList();
  }

  public List<ExternalClientType> externalClients() {
    return Arrays.stream(ExternalClientType.values())
        .filter(clientType -> names.contains(clientType.clientName()))
        .toList();
  }

  private boolean includes(JavaClientProfile client) {
    return names.contains(client.clientName())
        || Arrays.stream(JavaClientProfile.values())
            .filter(consumer -> names.contains(consumer.clientName()))
            .anyMatch(consumer -> consumer.source().filter(client::equals).isPresent());
  }
}
