package dev.sluice.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the resident set size of a Linux process; see {@code proc_pid_status(5)}. */
public final class ResidentMemoryReader {

  private static final int BYTES_PER_KIB = 1024;

  private ResidentMemoryReader() {}

  static long rssBytes(long pid) throws IOException {
    return parse(Files.readString(Path.of("/proc", Long.toString(pid), "status")));
  }

  public static long parse(String status) {
    return status
        .lines()
        .filter(line -> line.startsWith("VmRSS:"))
        .map(line -> line.replaceAll("\\D", ""))
        .mapToLong(kib -> Long.parseLong(kib) * BYTES_PER_KIB)
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("No VmRSS line in process status: " + status));
  }
}
