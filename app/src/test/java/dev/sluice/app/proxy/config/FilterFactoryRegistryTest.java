// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilterFactoryRegistryTest {

  private static final String SERVICE_FILE = "META-INF/services/" + FilterFactory.class.getName();

  @TempDir private Path directory;

  public static class WorkingFactory implements FilterFactory {
    @Override
    public String type() {
      return "Custom";
    }

    @Override
    public List<Setting<?>> settings() {
      return List.of();
    }

    @Override
    public Filter create(Settings settings, FilterFactoryContext context) {
      throw new UnsupportedOperationException();
    }
  }

  public static final class SettingsLackDependency extends WorkingFactory {
    @Override
    public List<Setting<?>> settings() {
      throw new NoClassDefFoundError("org/acme/Dependency");
    }
  }

  public static final class ConstructorLacksDependency extends WorkingFactory {
    public ConstructorLacksDependency() {
      throw new NoClassDefFoundError("org/acme/Dependency");
    }
  }

  @Test
  void shouldAcceptOneVersionOfFilter() throws IOException {
    assertThat(loadErrors(jar("custom.jar", SERVICE_FILE, WorkingFactory.class.getName())))
        .isEmpty();
  }

  @Test
  void shouldRejectSecondVersionOfFilter() throws IOException {
    String name = WorkingFactory.class.getName();
    URL services = jar("services.jar", SERVICE_FILE, name);
    URL secondVersion = jar("custom-1.1.jar", name.replace('.', '/') + ".class", "never loaded");

    assertThat(loadErrors(services, secondVersion))
        .singleElement()
        .asString()
        .contains("Custom is in several JARs", "custom-1.1.jar");
  }

  @ParameterizedTest
  @ValueSource(classes = {SettingsLackDependency.class, ConstructorLacksDependency.class})
  void shouldAdviseIncludingMissingDependency(Class<?> factory) throws IOException {
    assertThat(loadErrors(jar("custom.jar", SERVICE_FILE, factory.getName())))
        .singleElement()
        .asString()
        .contains("org/acme/Dependency", "include its dependencies");
  }

  @Test
  void shouldExplainServiceEntryThatNamesNoClass() throws IOException {
    assertThat(loadErrors(jar("custom.jar", SERVICE_FILE, "org.acme.Missing")))
        .singleElement()
        .asString()
        .contains("org.acme.Missing", SERVICE_FILE + " must name a public class");
  }

  private URL jar(String name, String entry, String content) throws IOException {
    Path file = directory.resolve(name);
    try (var out = new ZipOutputStream(Files.newOutputStream(file))) {
      out.putNextEntry(new ZipEntry(entry));
      out.write(content.getBytes(UTF_8));
    }
    return file.toUri().toURL();
  }

  private static List<String> loadErrors(URL... jars) throws IOException {
    var errors = new ArrayList<String>();
    var thread = Thread.currentThread();
    var original = thread.getContextClassLoader();
    try (var loader = new URLClassLoader(jars, original)) {
      thread.setContextClassLoader(loader);
      var _ = FilterFactoryRegistry.load(errors::add);
    } finally {
      thread.setContextClassLoader(original);
    }
    return errors;
  }
}
