// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.HeadlessBrowser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard's keyboard and screen reader support. */
@Tag("integration")
class DashboardAccessibilityTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_TABS = 40;

  /** Evaluates to the accessible name of the focused element. */
  private static final String FOCUSED_NAME_SCRIPT =
      "(at => at.getAttribute('aria-label') ?? at.innerText)(document.activeElement)";

  /** Makes GET requests for {@code orders} fail with a given status. */
  private static final String STUB_STATUS_SCRIPT =
      """
      window.originalFetch ??= window.fetch;
      window.fetch = (path, init) => init.method === 'GET' && String(path).includes('/orders')
          ? Promise.resolve(new Response('{"detail":"The proxy is busy."}',
              { status: %d, headers: { 'content-type': 'application/problem+json' } }))
          : window.originalFetch.call(window, path, init);
      """;

  @TempDir private Path dir;
  private DashboardFixture fixture;
  private HeadlessBrowser browser;

  @BeforeEach
  void setUp() throws Exception {
    fixture = DashboardFixture.start(dir);
    browser = fixture.browser();
  }

  @AfterEach
  void tearDown() throws Exception {
    if (fixture != null) {
      fixture.close();
    }
  }

  @Test
  void shouldOperateClustersByKeyboardAndRestoreFocus() throws Exception {
    assertThat(tabTo("Reload…"))
        .as("tab order matches visual order")
        .containsSubsequence(
            "Skip to main content",
            "2 serving",
            "orders",
            "Restart orders",
            "Drain orders",
            "payments",
            "Drain payments");

    tabTo("Drain orders");
    browser.press(HeadlessBrowser.Key.ENTER);
    awaitFocus("Cancel");
    browser.press(HeadlessBrowser.Key.TAB);
    awaitFocus("Drain");
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("[data-cluster=orders] .badge", "stopped");
    browser.awaitText("#announcer", "orders is stopped.");
    awaitFocus("orders");

    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#cluster-header:focus", "orders");
    tabTo("Start orders");
    browser.press(HeadlessBrowser.Key.ENTER);
    awaitFocus("Cancel");
    browser.press(HeadlessBrowser.Key.ESCAPE);
    awaitFocus("Start orders");
    browser.press(HeadlessBrowser.Key.ENTER);
    tabTo("Start");
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#cluster-header .badge", "serving");
    browser.awaitText("#announcer", "orders is serving.");
    assertThat(browser.evaluate("document.activeElement.id").asText()).isEqualTo("cluster-header");
    browser.evaluate("history.back()");
    awaitFocus("orders");
  }

  @Test
  @Tag("acceptance")
  void shouldReloadAndEnterTokenByKeyboard() throws Exception {
    var token = browser.evaluate("sessionStorage.getItem('sluice-token')").asText();
    browser.evaluate("sessionStorage.clear()");
    fixture.writeConfig("7s", fixture.basePort());
    tabTo("Reload…");
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#prompt[open]", "Enter the token");
    awaitFocus("token");
    browser.type(token);
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#prompt[open]", "Nothing has been applied yet.");
    tabTo("Reload");
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#reload-body strong", "applied");

    awaitFocus("Reload…");
  }

  @Test
  @Tag("acceptance")
  void shouldKeepClusterPageOnRefreshErrorUntilClusterIsRemoved() throws Exception {
    browser.click("[data-cluster=orders] a");
    browser.awaitText("#cluster:not([hidden])", "Lifecycle");
    browser.evaluate(STUB_STATUS_SCRIPT.formatted(503));
    browser.awaitText("#error:not([hidden])", "The proxy is busy. Showing the status as of");
    assertThat(browser.text("#cluster:not([hidden])")).contains("Lifecycle");
    browser.evaluate(STUB_STATUS_SCRIPT.formatted(404));
    browser.awaitText("#placeholder:not([hidden])", "Virtual cluster orders does not exist.");
    assertThat(browser.text("#cluster:not([hidden])")).isEmpty();
  }

  @Test
  void shouldExposeRolesAndNamesToScreenReaders() throws Exception {
    var page = accessibleNodes();
    assertThat(page)
        .contains(
            "heading Virtual clusters",
            "heading Reloads",
            "link orders",
            "table Virtual clusters",
            "group Filter by state",
            "searchbox Search virtual clusters",
            "button Restart payments",
            "list ",
            "alert ",
            "status ",
            "StaticText live")
        .noneMatch(node -> node.matches("(button|searchbox|link|textbox|summary) "));

    browser.click("[data-cluster=orders] [data-action=drain]");
    browser.awaitText("#prompt[open] #prompt-title", "Drain orders?");
    assertThat(accessibleNodes())
        .contains("dialog Drain orders?", "button Cancel", "button Drain")
        .as("content behind the dialog is inert")
        .doesNotContain("button Restart payments");
    browser.click("#prompt-cancel");

    browser.click("[data-cluster=orders] a");
    browser.awaitText("#cluster:not([hidden]) h2", "orders");
    assertThat(accessibleNodes())
        .contains(
            "heading orders",
            "list Gateways",
            "image Chart: Throughput",
            "searchbox Search connections",
            "image Lifecycle diagram. Current state: serving.");
  }

  private List<String> accessibleNodes() throws Exception {
    return StreamSupport.stream(browser.accessibilityTree().spliterator(), false)
        .filter(node -> !node.path("ignored").asBoolean())
        .map(node -> value(node, "role") + " " + value(node, "name"))
        .toList();
  }

  private static String value(JsonNode node, String property) {
    return node.path(property).path("value").asText();
  }

  /** Presses Tab until the element has focus, and returns the names visited. */
  private List<String> tabTo(String name) throws Exception {
    var visited = new ArrayList<String>();
    while (!focusedName().equals(name)) {
      assertThat(visited).as("tab stops before " + name).hasSizeLessThan(MAX_TABS);
      browser.press(HeadlessBrowser.Key.TAB);
      visited.add(focusedName());
    }
    return visited;
  }

  private String focusedName() throws Exception {
    return browser.evaluate(FOCUSED_NAME_SCRIPT).asText();
  }

  private void awaitFocus(String name) {
    await(name + " has the focus")
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(focusedName()).isEqualTo(name));
  }
}
