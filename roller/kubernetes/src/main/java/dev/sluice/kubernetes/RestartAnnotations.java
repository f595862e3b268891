package dev.sluice.kubernetes;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses annotations that request a restart. */
final class RestartAnnotations {

  private RestartAnnotations() {}

  record Request(String annotation, String value) {
    String sentence(String on) {
      String said = annotation.equals(Annotations.RESTART) ? MessageFormats.afterColon(value) : "";
      return "annotation " + annotation + " of " + on + said;
    }
  }

  static List<Request> of(Map<String, String> annotations) {
    List<Request> requests = new ArrayList<>();
    if ("true".equals(annotations.get(Annotations.MANUAL_ROLL))) {
      requests.add(new Request(Annotations.MANUAL_ROLL, "true"));
    }
    String ours = annotations.get(Annotations.RESTART);
    if (ours != null && !ours.isBlank() && !ours.equals("false")) {
      requests.add(new Request(Annotations.RESTART, ours));
    }
    return requests;
  }

  /**
   * Returns the request time from the annotation's value, its managed field or its first
   * observation, in that order.
   */
  static Instant at(OwnerInfo owner, Request request, PodStateMapper.FirstSeen seen) {
    return instant(request.value())
        .or(() -> Optional.ofNullable(owner.annotated().get(request.annotation())))
        .orElseGet(() -> seen.of(owner.uid(), request.annotation(), request.value()));
  }

  private static Optional<Instant> instant(String value) {
    try {
      return Optional.of(OffsetDateTime.parse(value.strip()).toInstant());
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
