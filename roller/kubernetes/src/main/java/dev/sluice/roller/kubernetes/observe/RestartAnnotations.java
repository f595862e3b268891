// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses annotations that request a restart. */
public final class RestartAnnotations {

  private RestartAnnotations() {}

  public record Request(String annotation, String value) {
    String describe(String resource) {
      String detail = annotation.equals(Annotations.RESTART) ? TextExcerpts.afterColon(value) : "";
      return "annotation " + annotation + " on " + resource + detail;
    }
  }

  public static List<Request> parse(Map<String, String> annotations) {
    List<Request> requests = new ArrayList<>();
    if ("true".equals(annotations.get(Annotations.MANUAL_ROLLING_UPDATE))) {
      requests.add(new Request(Annotations.MANUAL_ROLLING_UPDATE, "true"));
    }
    String value = annotations.get(Annotations.RESTART);
    if (value != null && !value.isBlank() && !value.equals("false")) {
      requests.add(new Request(Annotations.RESTART, value));
    }
    return requests;
  }

  /**
   * Returns the request time from the annotation's value, its managed field or its first
   * observation, in that order.
   */
  public static Instant requestedAt(
      PodOwnerInfo owner, Request request, PodStateMapper.FirstSeenLookup firstSeen) {
    return parseInstant(request.value())
        .or(() -> Optional.ofNullable(owner.annotationTimes().get(request.annotation())))
        .orElseGet(() -> firstSeen.get(owner.uid(), request.annotation(), request.value()));
  }

  private static Optional<Instant> parseInstant(String value) {
    try {
      return Optional.of(OffsetDateTime.parse(value.strip()).toInstant());
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
