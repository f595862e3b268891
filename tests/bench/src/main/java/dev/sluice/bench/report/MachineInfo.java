// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** Reads hardware and load information from {@code /proc}. */
public final class MachineInfo {

  private static final Path PROC = Path.of("/proc");
  private static final double KIB_PER_GIB = 1 << 20;

  private MachineInfo() {}

  /** Returns a one-line summary of the CPU, memory, kernel, JDK and Kafka. */
  public static String describe() throws IOException {
    List<String> processors = Files.readAllLines(PROC.resolve("cpuinfo"));
    long cores = processors.stream().filter(line -> line.startsWith("processor")).count();
    String model =
        processors.stream()
            .filter(line -> line.startsWith("model name"))
            .map(MachineInfo::value)
            .findFirst()
            .orElse(System.getProperty("os.arch"));
    double kibibytes =
        Files.readAllLines(PROC.resolve("meminfo")).stream()
            .filter(line -> line.startsWith("MemTotal"))
            .map(line -> value(line).replaceAll("\\D", ""))
            .mapToDouble(Double::parseDouble)
            .findFirst()
            .orElse(0);
    return String.format(
        Locale.ROOT,
        "%d cores of %s, %.0f GiB of memory, Linux %s, JDK %d and Kafka %s",
        cores,
        model,
        kibibytes / KIB_PER_GIB,
        System.getProperty("os.version"),
        Runtime.version().feature(),
        AppInfoParser.getVersion());
  }

  /** Returns the 1, 5 and 15 minute load averages. */
  public static String loadAverages() throws IOException {
    String[] fields = Files.readString(PROC.resolve("loadavg")).split(" ", -1);
    return fields[0] + ", " + fields[1] + ", " + fields[2];
  }

  private static String value(String line) {
    return line.substring(line.indexOf(':') + 1).strip();
  }
}
