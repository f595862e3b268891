package dev.sluice.protocol.reject;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.Struct;

/** The expected rejection policy of an API, parsed from one line of rejections.txt. */
record ExpectedRejection(
    ApiKeys key,
    short minVersion,
    short maxVersion,
    RequestTrait trait,
    String action,
    String errorPaths) {

  static List<ExpectedRejection> loadAll() {
    try (var in = ExpectedRejection.class.getResourceAsStream("/rejections.txt")) {
      if (in == null) {
        throw new AssertionError("Missing resource rejections.txt");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(ExpectedRejection::parse)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ExpectedRejection parse(String line) {
    var cells = Stream.of(line.split("\\|", -1)).map(String::trim).toList();
    var versions = cells.get(1).split("-", -1);
    return new ExpectedRejection(
        Stream.of(ApiKeys.values())
            .filter(key -> key.name.equals(cells.get(0)))
            .findFirst()
            .orElseThrow(),
        Short.parseShort(versions[0]),
        Short.parseShort(versions[versions.length - 1]),
        RequestTrait.valueOf(cells.get(2).toUpperCase(Locale.ROOT)),
        cells.get(3),
        cells.get(4));
  }

  boolean covers(ApiKeys api, short version) {
    return key == api && version >= minVersion && version <= maxVersion;
  }

  boolean respondsWithError() {
    return action.contains("error");
  }

  short errorCode() {
    return Short.parseShort(action.substring(action.lastIndexOf(' ') + 1));
  }

  int expectedErrorCount(Struct request) {
    return Stream.of(errorPaths.split("\\+", -1))
        .mapToInt(path -> path.equals("-") ? 1 : count(request, List.of(path.split("\\.", -1))))
        .sum();
  }

  /** Counts the elements at the end of a path of nested arrays. */
  static int count(Struct struct, List<String> path) {
    var items = struct.getArray(path.getFirst());
    if (items == null) {
      return 0;
    }
    return path.size() == 1
        ? items.length
        : Stream.of(items)
            .mapToInt(item -> count((Struct) item, path.subList(1, path.size())))
            .sum();
  }
}
