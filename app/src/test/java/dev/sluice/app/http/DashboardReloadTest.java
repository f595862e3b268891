// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reloads from the dashboard. Saves screenshots in {@code target/screenshots}. */
@Tag("integration")
class DashboardReloadTest {

  private static final Path SCREENSHOT_DIR = Path.of("target", "screenshots");

  @TempDir private Path directory;
  private DashboardFixture fixture;
  private HeadlessBrowser browser;

  @BeforeEach
  void setUp() throws Exception {
    fixture = DashboardFixture.start(directory);
    browser = fixture.browser();
  }

  @AfterEach
  void tearDown() throws Exception {
    if (fixture != null) {
      fixture.close();
    }
  }

  @Test
  void shouldShowPlannedAppliedRejectedAndFailedReloads() throws Exception {
    browser.awaitText("#reload-body", "No reloads since the proxy started.");
    var healthyColor = headerColor();
    fixture.writeConfig("6s", fixture.basePort());
    planReload("Reload the configuration?");
    fixture.writeConfig("7s", fixture.basePort());
    browser.click("#prompt-confirm");
    browser.awaitText("#prompt[open]", "The configuration file has changed. Review it again.");
    assertThat(browser.text("#prompt-body tbody")).contains("orders", "Changed drainTimeout.");
    assertThat(browser.text("#prompt-body")).contains("1 virtual cluster is unchanged.");
    assertThat(generation()).as("generation after the dry run").isEqualTo("1");
    browser.screenshot(SCREENSHOT_DIR.resolve("reload-plan.png"));
    browser.click("#prompt-confirm");
    browser.awaitText("#reload-body strong", "applied");
    browser.awaitText("#activity li", "Changed drainTimeout.");

    fixture.writeConfig("soon", fixture.basePort());
    planReload("Cannot apply this configuration");
    assertThat(browser.text("#prompt-body tbody"))
        .contains("virtualClusters[0].drainTimeout", "4:");
    assertThat(browser.evaluate("document.getElementById('prompt-confirm').hidden").asBoolean())
        .isTrue();
    browser.screenshot(SCREENSHOT_DIR.resolve("reload-refused.png"));
    browser.click("#prompt-cancel");

    try (var _ = LoopbackPorts.occupy(fixture.basePort() + 4)) {
      fixture.writeConfig("7s", fixture.basePort() + 4);
      planReload("Reload the configuration?");
      browser.click("#prompt-confirm");
      browser.awaitText("#reload-body strong", "failed");
    }
    assertThat(browser.text("#reload-body tbody"))
        .contains("Kept the previous configuration", "" + (fixture.basePort() + 4));
    assertThat(generation()).as("generation after the failed reload").isEqualTo("2");
    browser.awaitText("#unapplied:not([hidden])", "The proxy has rejected");
    assertThat(headerColor()).isNotEqualTo(healthyColor);
    browser.awaitText("#reload-body summary", "applied");
    browser.click("#reload-body summary");
    browser.resize(1280, 1100);
    browser.screenshot(SCREENSHOT_DIR.resolve("reloads.png"));
    browser.setColorScheme("dark");
    browser.screenshot(SCREENSHOT_DIR.resolve("reloads-dark.png"));

    planReload("Reload the configuration?");
    browser.click("#prompt-confirm");
    browser.awaitText("#reload-body strong", "applied");
    browser.setColorScheme("light");
    await().atMost(Duration.ofMinutes(1)).until(() -> headerColor().equals(healthyColor));
    browser.click("[data-cluster=orders] a");
    browser.awaitText("#path .path-hops", fixture.basePort() + "–" + (fixture.basePort() + 1));
    browser.screenshot(SCREENSHOT_DIR.resolve("previous-ports.png"));
  }

  @Test
  void shouldSayThatReloadWasPartlyAppliedAndLetButtonClearWarning() throws Exception {
    int takenPort = fixture.basePort() + 4;
    try (var _ = LoopbackPorts.occupy(takenPort)) {
      fixture.writeConfig("6s", fixture.basePort(), takenPort);
      fixture.post("/api/v1/reload");
    }
    browser.awaitText("#unapplied:not([hidden])", "The proxy has applied only a part of");

    fixture.writeConfig("6s", fixture.basePort());
    fixture.addComment();
    planReload("Reload the configuration?");
    assertThat(browser.text("#prompt-body")).contains("would change no virtual cluster");
    browser.click("#prompt-confirm");

    browser.awaitText("#reload-body strong", "unchanged");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> browser.texts("#unapplied:not([hidden])").isEmpty());
  }

  @Test
  void shouldShowRunningReloadAndRefuseAnother() throws Exception {
    // Holds the request back, and then answers as the proxy does when a reload takes long.
    browser.evaluate(
        """
        {
          const plainFetch = window.fetch;
          const running = () => Response.json({ number: 1, outcome: 'running' }, { status: 202 });
          let accepted = false;
          window.fetch = async (path, init) => {
            if (path === 'api/v1/reload') {
              await new Promise(done => window.accept = done);
              accepted = true;
              return running();
            }
            return accepted && path === 'api/v1/reloads/1' ? running() : plainFetch(path, init);
          };
          window.restoreFetch = () => { window.fetch = plainFetch; };
        }""");
    fixture.writeConfig("6s", fixture.basePort());
    planReload("Reload the configuration?");
    browser.click("#prompt-confirm");

    browser.awaitText("#reload-body", "A reload is running.");
    assertThat(browser.text("#reload-plan[aria-disabled=true]")).isEqualTo("Reloading…");

    browser.evaluate("accept()");
    browser.awaitText("#toast", "The reload is still running.");
    assertThat(browser.text("#reload-plan[aria-disabled=true]")).isEqualTo("Reloading…");

    fixture.post("/api/v1/reload");
    browser.evaluate("restoreFetch()");
    browser.awaitText("#reload-plan[aria-disabled=false]", "Reload…");
    assertThat(browser.text("#reload-body")).contains("applied").doesNotContain("running");
  }

  @Test
  void shouldRememberRejectedPreviewUntilEditIsUndone() throws Exception {
    browser.resize(390, 844);
    fixture.writeConfig("soon", fixture.basePort());
    planReload("Cannot apply this configuration");
    browser.click("#prompt-cancel");

    assertThat(browser.text("#reload-body")).contains("virtualClusters[0].drainTimeout");
    browser.awaitText("#unapplied:not([hidden])", "has rejected the configuration");
    assertThat(browser.overflowing(".table-scroll")).isEmpty();
    saveScreenshotOfReloads("reload-rejected-phone.png");

    fixture.writeConfig("10s", fixture.basePort());
    browser.awaitText("#reload-body", "No reloads since the proxy started.");
  }

  @Test
  void shouldFitCountsOfReloadOnPhone() throws Exception {
    browser.resize(390, 844);
    fixture.writeConfig("6s", fixture.basePort());
    fixture.post("/api/v1/reload");

    browser.awaitText("#reload-body tbody", "force-closed");
    assertThat(browser.overflowing(".table-scroll")).isEmpty();
    saveScreenshotOfReloads("reload-phone.png");
  }

  @Test
  void shouldGrayOutStoppedProxyAndForgetItsReloads() throws Exception {
    for (var drainTimeout : List.of("6s", "7s")) {
      fixture.writeConfig(drainTimeout, fixture.basePort());
      fixture.post("/api/v1/reload");
    }
    browser.awaitText("#reload-body summary", "applied");
    var servingColor = badgeColor();

    fixture.stopProxy();
    browser.awaitText("#error:not([hidden])", "Cannot connect to Sluice");
    assertThat(badgeColor()).isNotEqualTo(servingColor);
    assertThat(browser.evaluate("document.title").asText()).startsWith("no connection");
    browser.screenshot(SCREENSHOT_DIR.resolve("no-connection.png"));

    fixture.startProxy();
    fixture.writeConfig("soon", fixture.basePort());
    fixture.post("/api/v1/reload");
    fixture.post("/api/v1/reload");
    browser.awaitText("#reload-body summary", "invalid");
    browser.awaitText("#live[data-live=yes]", "live");
    assertThat(badgeColor()).isEqualTo(servingColor);
  }

  @Test
  void shouldGrayOutFrozenProxyBeforeItsRequestsTimeOut() throws Exception {
    browser.evaluate("window.fetch = () => new Promise(() => {}); true");

    browser.awaitText("[data-unconfirmed] #error:not([hidden])", "Sluice does not respond.");
    assertThat(browser.text("#live")).isEqualTo("reconnecting");
  }

  @Test
  void shouldKeepHistoryOfDrainAfterStart() throws Exception {
    fixture.post("/api/v1/virtual-clusters/orders/drain?wait=true");
    fixture.post("/api/v1/virtual-clusters/orders/start?wait=true");

    browser.click("[data-cluster=orders] a");

    browser.awaitText("#cluster:not([hidden]) #history", "serving");
    assertThat(browser.texts("#history li strong"))
        .containsExactly(
            "initializing → serving",
            "stopped → initializing",
            "draining → stopped",
            "serving → draining",
            "initializing → serving");
  }

  private void saveScreenshotOfReloads(String name) throws Exception {
    browser.pointAt("#reload-body");
    browser.screenshot(SCREENSHOT_DIR.resolve(name));
  }

  private String badgeColor() throws Exception {
    return browser
        .evaluate(
            "getComputedStyle(document.querySelector('[data-cluster=orders] .badge')).getPropertyValue('--state-color')")
        .asText();
  }

  private String headerColor() throws Exception {
    return browser
        .evaluate("getComputedStyle(document.getElementById('live'), '::before').backgroundColor")
        .asText();
  }

  private void planReload(String title) throws Exception {
    browser.click("#reload-plan");
    browser.awaitText("#prompt[open] #prompt-title", title);
  }

  private String generation() throws Exception {
    return browser
        .evaluate("fetch('api/v1/virtual-clusters/orders').then(response => response.json())")
        .get("generation")
        .asText();
  }
}
