// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.HeadlessBrowser;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard's prompt for the management token. */
@Tag("integration")
class DashboardTokenTest {

  private static final String TOKEN = "a-token-for-the-dashboard";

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
  void shouldNotBlameProxyWhileWaitingForToken() throws Exception {
    browser.evaluate(
        """
        {
          const { setTimeout: set, clearTimeout: clear } = window;
          const pending = new Map();
          window.setTimeout = (task, delay) => {
            const id = set(() => { pending.delete(id); task(); }, delay);
            pending.set(id, task);
            return id;
          };
          window.clearTimeout = id => { pending.delete(id); clear(id); };
          window.firePendingTimers = () => [...pending.values()].forEach(task => task());
        }""");
    fixture.stopProxy();
    browser.awaitText("#error:not([hidden])", "Cannot connect to Sluice");
    fixture.configureToken(TOKEN);
    fixture.startProxy();
    browser.awaitText("#prompt[open]", "Management token required");

    browser.evaluate("firePendingTimers()");

    assertThat(browser.text("#error")).startsWith("A token is required.");
    assertThat(browser.title()).startsWith("token required");
    browser.resize(390, 844);
    browser.screenshot(Path.of("target", "screenshots", "token.png"));
    enter(TOKEN);
    browser.awaitText("#live[data-live=yes]", "live");
  }

  @Test
  void shouldCallTokenRejectedOnlyAfterItWasEntered() throws Exception {
    fixture.stopProxy();
    fixture.startProxy();

    browser.click("#reload-plan");

    browser.awaitText("#prompt[open]", "Management token required");
    assertThat(browser.text("#prompt")).doesNotContain("rejected");
    enter("wrong");
    browser.awaitText("#prompt[open]", "The token was rejected.");
  }

  @Test
  void shouldAskAgainAfterTokenThatCannotBeSent() throws Exception {
    reopenWithConfiguredToken();

    // The second token fits into the server's limit for headers, but not with the other headers.
    for (var token : List.of("x".repeat(20_000), "x".repeat(8_100), "pässwörd€")) {
      enter(token);
      browser.awaitText("#prompt[open]", "The token was rejected.");
    }

    enter(TOKEN);
    browser.awaitText("#counts", "2 serving");
  }

  private void reopenWithConfiguredToken() throws Exception {
    var url = browser.evaluate("sessionStorage.clear(); location.href").asText();
    browser.open("about:blank");
    fixture.stopProxy();
    fixture.configureToken(TOKEN);
    fixture.startProxy();
    browser.open(url);
    browser.awaitText("#prompt[open]", "Management token required");
  }

  private void enter(String token) throws Exception {
    browser.type(token);
    browser.press(HeadlessBrowser.Key.ENTER);
  }
}
