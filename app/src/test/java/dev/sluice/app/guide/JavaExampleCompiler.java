// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.guide;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;

/** Compiles Java examples from the documentation, adding the imports that they omit. */
final class JavaExampleCompiler {

  private static final Pattern CLASS_NAME = Pattern.compile("class (\\w+)");
  private static final String IMPORTS =
      """
      import dev.sluice.proxy.filter.api.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      import org.apache.kafka.common.message.*;
      import org.apache.kafka.common.protocol.*;

      """;

  private JavaExampleCompiler() {}

  /** Returns the compiler's diagnostics. */
  static List<String> compile(String source, Path directory) throws IOException {
    var name = CLASS_NAME.matcher(source).results().findFirst().orElseThrow().group(1);
    var file = Files.writeString(directory.resolve(name + ".java"), IMPORTS + source);
    var compiler = ToolProvider.getSystemJavaCompiler();
    var diagnostics = new DiagnosticCollector<JavaFileObject>();
    try (var files = compiler.getStandardFileManager(diagnostics, null, null)) {
      compiler
          .getTask(
              null,
              files,
              diagnostics,
              List.of("-proc:none", "-d", directory.toString(), "-classpath", classPath()),
              null,
              files.getJavaFileObjects(file))
          .call();
    }
    return diagnostics.getDiagnostics().stream().map(Object::toString).toList();
  }

  /** Derives the class path from loaded classes, so that it works with any test launcher. */
  private static String classPath() {
    return Stream.of(
            "dev.sluice.proxy.filter.api.FilterFactory",
            "org.apache.kafka.common.protocol.ApiKeys",
            "org.jspecify.annotations.NullMarked")
        .map(JavaExampleCompiler::location)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static String location(String className) {
    try {
      var source = Class.forName(className).getProtectionDomain().getCodeSource();
      return Path.of(source.getLocation().toURI()).toString();
    } catch (ClassNotFoundException | URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
