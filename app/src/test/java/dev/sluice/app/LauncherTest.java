// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code ./sluice} script in a temporary source tree with a fake Maven. */
@Tag("integration")
class LauncherTest {

  private static final Path REPOSITORY = Path.of("..");

  private static final String FAKE_MAVEN =
      """
      #!/bin/sh
      echo built >> "$ROOT/builds"
      echo '[INFO] Building Sluice app 0.1.0-SNAPSHOT      [2/9]'
      echo '[INFO] Building jar: app/target/app.jar'
      sleep 0.3
      mkdir -p tools/cli/target/sluice-tools-1/bin
      cat > tools/cli/target/sluice-tools-1/bin/sluice <<'END'
      #!/bin/sh
      [ "$1" = validate ] && exit 0
      echo "args:$#:$1"
      exit 7
      END
      printf '#!/bin/sh\\necho warmed >> "$ROOT/warm-ups"\\n' > tools/cli/target/sluice-tools-1/bin/warm-up
      chmod +x tools/cli/target/sluice-tools-1/bin/*
      """;

  @TempDir private Path root;

  @BeforeEach
  void setUp() throws IOException {
    var scripts = Files.createDirectories(root.resolve("app/src/main/distribution/bin"));
    Files.copy(
        REPOSITORY.resolve("app/src/main/distribution/bin/find-java"),
        scripts.resolve("find-java"));
    Files.copy(REPOSITORY.resolve("sluice"), root.resolve("sluice"));
    Files.writeString(root.resolve("pom.xml"), "<project/>");
    writeExecutable(Files.createDirectories(root.resolve("tools")).resolve("mvn"), FAKE_MAVEN);
  }

  @Test
  void shouldBuildOnceAndPassThroughArgumentsAndExitStatus() throws Exception {
    var first = awaitExit(start("one argument"));
    var second = awaitExit(start("one argument"));

    assertThat(first.status()).isEqualTo(7);
    assertThat(first.output()).contains("sluice: building", "args:1:one argument");
    assertThat(second.output()).isEqualTo("args:1:one argument\n");
    assertThat(buildCount()).isEqualTo(1);
  }

  @Test
  void shouldCreateStartupCachesOnceAndNotForDemo() throws Exception {
    awaitExit(start("demo"));
    assertThat(root.resolve("warm-ups")).doesNotExist();

    awaitExit(start("status"));
    awaitExit(start("status"));
    assertThat(root.resolve("warm-ups")).hasContent("warmed");
  }

  @Test
  void shouldShowOneProgressLinePerModule() throws Exception {
    assertThat(awaitExit(start("a")).output())
        .contains("[2/9] Sluice app\n")
        .doesNotContain("[INFO]", "app.jar");
  }

  @Test
  void shouldRebuildWhenSourceIsNewer() throws Exception {
    awaitExit(start("a"));
    Files.setLastModifiedTime(
        root.resolve("pom.xml"), FileTime.from(Instant.now().plusSeconds(60)));

    assertThat(awaitExit(start("a")).output()).contains("sluice: building");
    assertThat(buildCount()).isEqualTo(2);
  }

  @Test
  void shouldBuildOnceWhenLaunchedConcurrently() throws Exception {
    var processes = new ArrayList<Process>();
    for (int i = 0; i < 3; i++) {
      processes.add(start("a"));
    }

    for (var process : processes) {
      assertThat(awaitExit(process).output()).contains("args:1:a");
    }
    assertThat(buildCount()).isEqualTo(1);
  }

  @Test
  void shouldTakeOverLockOfDeadProcess() throws Exception {
    var deadProcess = new ProcessBuilder("true").start();
    deadProcess.waitFor();
    var lock = Files.createDirectories(root.resolve("target/launcher/lock"));
    Files.writeString(lock.resolve("pid"), deadProcess.pid() + "\n");

    assertThat(awaitExit(start("a")).status()).isEqualTo(7);
  }

  @Test
  void shouldExitWithErrorWhenBuildFails() throws Exception {
    writeExecutable(root.resolve("tools/mvn"), "#!/bin/sh\necho broken; exit 1\n");

    var result = awaitExit(start("a"));

    assertThat(result.status()).isEqualTo(1);
    assertThat(result.output()).contains("broken", "the build failed");
  }

  private record Result(int status, String output) {}

  private Process start(String argument) throws IOException {
    var builder = new ProcessBuilder(root.resolve("sluice").toString(), argument);
    builder.redirectErrorStream(true);
    var environment = builder.environment();
    environment.put("PATH", root.resolve("tools") + ":" + environment.get("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("ROOT", root.toString());
    return builder.start();
  }

  private static Result awaitExit(Process process) throws IOException, InterruptedException {
    try {
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
      return new Result(process.exitValue(), output);
    } finally {
      process.destroyForcibly();
    }
  }

  private int buildCount() throws IOException {
    return Files.readAllLines(root.resolve("builds")).size();
  }

  private static void writeExecutable(Path file, String text) throws IOException {
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
