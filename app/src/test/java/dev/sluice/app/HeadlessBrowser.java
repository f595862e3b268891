// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.http.GeneratedTokens;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Drives one page of a headless Chromium through the DevTools protocol. */
public final class HeadlessBrowser implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final Process process;
  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<Integer, CompletableFuture<JsonNode>> pendingRequests =
      new ConcurrentHashMap<>();
  private final AtomicInteger lastRequestId = new AtomicInteger();
  private final WebSocket socket;

  private HeadlessBrowser(Process process, Path profile) throws Exception {
    this.process = process;
    try {
      var port = awaitDevToolsPort(profile);
      var pages = MAPPER.readTree(get("http://127.0.0.1:" + port + "/json/list"));
      var page = pages.findValue("webSocketDebuggerUrl").asText();
      socket =
          http.newWebSocketBuilder()
              .buildAsync(URI.create(page), new ResponseListener())
              .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (Exception e) {
      process.destroyForcibly();
      throw e;
    }
  }

  /**
   * Starts the browser, or skips the test if Chromium is not installed.
   *
   * @param dir the directory for the profile and log
   */
  public static HeadlessBrowser start(Path dir) throws Exception {
    var executable = findExecutable();
    assumeTrue(executable.isPresent(), "chromium is not installed");
    return start(executable.orElseThrow(), dir);
  }

  private static Optional<Path> findExecutable() {
    return Stream.of(System.getenv("PATH").split(":"))
        .flatMap(dir -> Stream.of("chromium", "google-chrome").map(Path.of(dir)::resolve))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private static HeadlessBrowser start(Path executable, Path dir) throws Exception {
    var profile = Files.createDirectories(dir.resolve("profile"));
    var process =
        new ProcessBuilder(
                List.of(
                    executable.toString(),
                    "--headless",
                    "--no-sandbox",
                    "--disable-gpu",
                    "--disable-dev-shm-usage",
                    "--no-first-run",
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--disable-sync",
                    "--remote-debugging-port=0",
                    "--user-data-dir=" + profile,
                    "--window-size=1280,900",
                    "about:blank"))
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("chromium.log").toFile())
            .start();
    return new HeadlessBrowser(process, profile);
  }

  private static int awaitDevToolsPort(Path profile) {
    var portFile = profile.resolve("DevToolsActivePort");
    Awaitility.await("Chromium's DevTools port file exists")
        .atMost(TIMEOUT)
        .until(() -> Files.exists(portFile));
    return Awaitility.await("the port is in the file")
        .atMost(TIMEOUT)
        .until(
            () ->
                Files.readAllLines(portFile).stream().findFirst().map(Integer::parseInt).orElse(0),
            port -> port > 0);
  }

  private String get(String uri) throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(URI.create(uri)).build(), BodyHandlers.ofString())
        .body();
  }

  public void open(String uri) throws Exception {
    call("Emulation.setFocusEmulationEnabled", Map.of("enabled", true));
    call("Page.navigate", Map.of("url", uri));
  }

  /** Gives the open dashboard its server's generated token, as if the user had entered it. */
  public void useGeneratedToken() throws Exception {
    var token = GeneratedTokens.read(URI.create(evaluate("location.origin").asText() + "/"));
    evaluate("sessionStorage.setItem('sluice-token', " + quote(token) + "); true");
  }

  /** Waits for the server to respond, then opens the page. */
  public void awaitPage(String uri) throws Exception {
    Awaitility.await(uri).atMost(TIMEOUT).ignoreExceptions().until(() -> !get(uri).isEmpty());
    open(uri);
  }

  /** Evaluates a JavaScript expression, awaiting the result if it is a promise. */
  public JsonNode evaluate(String expression) throws Exception {
    var response =
        call(
            "Runtime.evaluate",
            Map.of("expression", expression, "returnByValue", true, "awaitPromise", true));
    if (response.has("exceptionDetails")) {
      throw new AssertionError(
          "Failed to evaluate " + expression + ": " + response.get("exceptionDetails"));
    }
    return response.at("/result/value");
  }

  /** Returns the text of the first matching element, or an empty string. */
  public String text(String selector) throws Exception {
    return evaluate(
            "(each => each?.innerText ?? each?.textContent ?? '')(document.querySelector("
                + quote(selector)
                + "))")
        .asText();
  }

  /** Returns the text of every matching element. */
  public List<String> texts(String selector) throws Exception {
    var texts = new ArrayList<String>();
    evaluate("[...document.querySelectorAll(" + quote(selector) + ")].map(each => each.innerText)")
        .forEach(text -> texts.add(text.asText()));
    return texts;
  }

  public String title() throws Exception {
    return evaluate("document.title").asText();
  }

  /** Returns the text of every matching element whose content is wider than the element. */
  public List<String> overflowing(String selector) throws Exception {
    var texts = new ArrayList<String>();
    evaluate(
            "[...document.querySelectorAll("
                + quote(selector)
                + ")].filter(each => each.scrollWidth > each.clientWidth).map(each => each.innerText)")
        .forEach(text -> texts.add(text.asText()));
    return texts;
  }

  /** Scrolls to the first matching element and moves the mouse pointer over it. */
  public void pointAt(String selector) throws Exception {
    var box =
        evaluate(
            "(each => (each.scrollIntoView({ block: 'nearest' }), each.getBoundingClientRect().toJSON()))(document.querySelector("
                + quote(selector)
                + "))");
    call(
        "Input.dispatchMouseEvent",
        Map.of("type", "mouseMoved", "x", box.get("x").asInt() + 2, "y", box.get("y").asInt() + 2));
  }

  public void click(String selector) throws Exception {
    evaluate("document.querySelector(" + quote(selector) + ").click()");
  }

  /** The keys used for keyboard navigation. */
  public enum Key {
    TAB("Tab", 9, ""),
    ENTER("Enter", 13, "\r"),
    ESCAPE("Escape", 27, "");

    private final String code;
    private final int virtualKeyCode;
    private final String text;

    Key(String code, int virtualKeyCode, String text) {
      this.code = code;
      this.virtualKeyCode = virtualKeyCode;
      this.text = text;
    }
  }

  public void press(Key key) throws Exception {
    for (var type : List.of(key.text.isEmpty() ? "rawKeyDown" : "keyDown", "keyUp")) {
      call(
          "Input.dispatchKeyEvent",
          Map.of(
              "type",
              type,
              "key",
              key.code,
              "code",
              key.code,
              "windowsVirtualKeyCode",
              key.virtualKeyCode,
              "text",
              type.equals("keyUp") ? "" : key.text));
    }
  }

  /** Types into the focused element. */
  public void type(String text) throws Exception {
    call("Input.insertText", Map.of("text", text));
  }

  /** Returns the accessibility nodes with their roles, names and properties. */
  public JsonNode accessibilityTree() throws Exception {
    return call("Accessibility.getFullAXTree", Map.of()).get("nodes");
  }

  /** Waits until the first matching element contains the text. */
  public void awaitText(String selector, String text) {
    Awaitility.await(selector + " contains " + text)
        .atMost(TIMEOUT)
        // Evaluation fails while the page is navigating.
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .untilAsserted(() -> Assertions.assertThat(text(selector)).contains(text));
  }

  /** Sets the viewport size in pixels. */
  public void resize(int width, int height) throws Exception {
    call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
  }

  /** Saves a PNG screenshot. */
  public void screenshot(Path file) throws Exception {
    var data = call("Page.captureScreenshot", Map.of("format", "png")).get("data").asText();
    Files.createDirectories(file.getParent());
    Files.write(file, Base64.getDecoder().decode(data.getBytes(StandardCharsets.US_ASCII)));
  }

  /** Sets the preferred color scheme to {@code dark} or {@code light}. */
  public void setColorScheme(String scheme) throws Exception {
    call(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  private static String quote(String text) throws IOException {
    return MAPPER.writeValueAsString(text);
  }

  private JsonNode call(String method, Map<String, Object> parameters) throws Exception {
    var id = lastRequestId.incrementAndGet();
    var response = new CompletableFuture<JsonNode>();
    pendingRequests.put(id, response);
    var text = MAPPER.writeValueAsString(Map.of("id", id, "method", method, "params", parameters));
    socket.sendText(text, true).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    // Try a graceful exit first, so that Chromium removes its temporary files.
    var _ = socket.sendText("{\"id\":0,\"method\":\"Browser.close\"}", true);
    process.onExit().completeOnTimeout(process, EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    socket.abort();
    http.shutdownNow();
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }

  private final class ResponseListener implements WebSocket.Listener {

    private final StringBuilder text = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(
        WebSocket webSocket, CharSequence part, boolean last) {
      text.append(part);
      if (last) {
        onMessage(text.toString());
        text.setLength(0);
      }
      webSocket.request(1);
      return null;
    }

    private void onMessage(String message) {
      try {
        var response = MAPPER.readTree(message);
        var future = pendingRequests.remove(response.path("id").asInt());
        if (future != null) {
          if (response.has("error")) {
            future.completeExceptionally(new IOException(response.get("error").toString()));
          } else {
            future.complete(response.get("result"));
          }
        }
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
