// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.api.ManagementConnector;
import dev.sluice.app.proxy.api.ManagementServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A proxy with the virtual clusters {@code orders} and {@code payments}, and a browser showing its
 * dashboard.
 */
final class DashboardFixture {

  private final Path file;
  private final int basePort;
  private final HeadlessBrowser browser;
  private Proxy proxy;
  private ManagementServer server;

  private DashboardFixture(HeadlessBrowser browser, Path dir) throws Exception {
    this.browser = browser;
    this.file = dir.resolve("proxy.yaml");
    this.basePort = LoopbackPorts.consecutive(7);
    writeConfig("10s", basePort);
    startProxy();
  }

  /** Starts a proxy with the file as it is now. The management port is always the same. */
  void startProxy() {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var loaded = loader.load(file);
    if (!(loaded instanceof Accepted(var config, _))) {
      throw new AssertionError("The configuration is invalid: " + loaded);
    }
    var registry = new SimpleMeterRegistry();
    proxy = ProxyOperations.start(config.proxy(), registry);
    server =
        ManagementServer.start(
            ManagementConnector.create(config.management()),
            Duration.ofSeconds(15),
            proxy,
            new ConfigReloader(
                proxy,
                new ReloadableConfigFile(loader, Optional.of(file)),
                config,
                Clock.systemUTC(),
                TestReloaders.NO_MANAGEMENT_TLS),
            () -> "");
  }

  static DashboardFixture start(Path dir) throws Exception {
    var browser = HeadlessBrowser.start(dir);
    DashboardFixture fixture;
    try {
      fixture = new DashboardFixture(browser, dir);
    } catch (Exception e) {
      browser.close();
      throw e;
    }
    browser.open("http://127.0.0.1:" + fixture.server.port() + "/");
    browser.awaitText("#counts", "2 serving");
    browser.awaitText("#live[data-live=yes]", "live");
    browser.useGeneratedToken();
    return fixture;
  }

  HeadlessBrowser browser() {
    return browser;
  }

  /** Returns the first of six ports: two per virtual cluster and two spare. */
  int basePort() {
    return basePort;
  }

  /** Rewrites the configuration file without triggering a reload. */
  void writeConfig(String drainTimeout, int port) throws IOException {
    writeConfig(drainTimeout, port, basePort + 2);
  }

  void writeConfig(String drainTimeout, int port, int paymentsPort) throws IOException {
    Files.writeString(
        file,
        """
        management: { port: %d }
        virtualClusters:
          - name: orders
            drainTimeout: %s
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways: [ { name: local, portIdentifiesNode: %s } ]
          - name: payments
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways: [ { name: local, portIdentifiesNode: %s } ]
        """
            .formatted(basePort + 6, drainTimeout, gateway(port), gateway(paymentsPort)));
  }

  private static String gateway(int port) {
    return "{ bootstrapAddress: '127.0.0.1:%d', bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 0, end: 0 } ] }"
        .formatted(port);
  }

  /** Makes the proxy require the token for every request, from its next start. */
  void configureToken(String token) throws IOException {
    Files.writeString(file.resolveSibling("token"), token);
    var config = Files.readString(file);
    Files.writeString(file, config.replace("management: {", "management: { tokenFile: token,"));
  }

  void addComment() throws IOException {
    Files.writeString(file, "# A comment\n", StandardOpenOption.APPEND);
  }

  /** Calls the API as another operator would. */
  void post(String path) throws Exception {
    var uri = URI.create("http://127.0.0.1:" + server.port() + path);
    try (var http = HttpClient.newHttpClient()) {
      http.send(
          GeneratedTokens.request(uri).POST(BodyPublishers.noBody()).build(),
          BodyHandlers.discarding());
    }
  }

  void stopProxy() throws Exception {
    server.close();
    proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  void close() throws Exception {
    try {
      stopProxy();
    } finally {
      browser.close();
    }
  }
}
