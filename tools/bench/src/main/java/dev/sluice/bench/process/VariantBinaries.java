package dev.sluice.bench.process;

import dev.sluice.bench.model.ProxyVariant;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The locations of the programs that variants run.
 *
 * @param sluice the launcher of the distribution
 * @param baseline the launcher of another build to compare with, if any
 * @param haproxy the HAProxy executable, if installed
 * @param kroxylicious the directory with its POM and resolved class path, if fetched
 */
public record VariantBinaries(
    Path sluice, Optional<Path> baseline, Optional<Path> haproxy, Optional<Path> kroxylicious) {

  private static final String CLASS_PATH = "target/class-path";
  private static final Pattern VERSION = Pattern.compile("kroxylicious-runtime-([\\w.]+)\\.jar");

  /** Debian installs HAProxy outside the path of non-root users. */
  private static final String SBIN_DIRS = "/usr/sbin" + File.pathSeparator + "/usr/local/sbin";

  /**
   * Locates the programs.
   *
   * @param peers the parent directory of the proxies fetched with Maven
   */
  public static VariantBinaries find(Path sluice, Path peers) {
    String path = System.getenv().getOrDefault("PATH", "") + File.pathSeparator + SBIN_DIRS;
    return new VariantBinaries(
        sluice,
        Optional.empty(),
        Stream.of(path.split(File.pathSeparator, -1))
            .map(dir -> Path.of(dir, "haproxy"))
            .filter(Files::isExecutable)
            .findFirst(),
        Optional.of(peers.resolve("kroxylicious"))
            .filter(dir -> Files.isReadable(dir.resolve(CLASS_PATH))));
  }

  public VariantBinaries withBaseline(Optional<Path> launcher) {
    return new VariantBinaries(sluice, launcher, haproxy, kroxylicious);
  }

  String kroxyliciousClassPath() throws IOException {
    return Files.readString(kroxylicious.orElseThrow().resolve(CLASS_PATH)).strip();
  }

  public String kroxyliciousVersion() throws IOException {
    if (kroxylicious.isEmpty()) {
      return "no Kroxylicious";
    }
    var matcher = VERSION.matcher(kroxyliciousClassPath());
    return "Kroxylicious " + (matcher.find() ? matcher.group(1) : "of unknown version");
  }

  public String haproxyVersion() throws IOException {
    if (haproxy.isEmpty()) {
      return "no HAProxy";
    }
    var process = new ProcessBuilder(haproxy.get().toString(), "-v").start();
    try (var output = process.inputReader()) {
      String line = output.readLine();
      return line == null ? "HAProxy" : line.replaceAll("^(\\S+) version (\\S+).*", "$1 $2");
    } finally {
      process.destroy();
    }
  }

  /** Returns why a variant cannot run on this machine, or empty if it can. */
  public Optional<String> unavailableReason(ProxyVariant variant) {
    if (variant == ProxyVariant.BASELINE && baseline.filter(Files::isExecutable).isEmpty()) {
      return Optional.of("--baseline does not name the bin/sluice of another build");
    }
    if (variant.isHaproxy() && haproxy.isEmpty()) {
      return Optional.of("haproxy is not installed");
    }
    if (variant == ProxyVariant.KROXYLICIOUS && kroxylicious.isEmpty()) {
      return Optional.of("Kroxylicious is not installed; run tools/bench/peers/fetch");
    }
    if (variant.isSluice() && !Files.isExecutable(sluice)) {
      return Optional.of("there is no distribution at " + sluice + "; build module app");
    }
    return Optional.empty();
  }
}
