package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Headless Chromium, driven through ChromeDriver with the WebDriver protocol. */
final class Browser implements AutoCloseable {
    private static final List<String> FLAGS = List.of(
            "--headless",
            "--window-size=1440,1100",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--disable-quic",
            "--no-first-run",
            "--no-proxy-server",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");

    private final String address;
    private final Program driver;
    private String session = "/session";

    /** @param directory an empty one, for the profile and the log */
    Browser(Path directory) throws IOException {
        List<String> flags = new ArrayList<>(FLAGS);
        flags.add("--user-data-dir=" + directory.resolve("profile"));
        if (System.getProperty("user.name").equals("root")) {
            // Chromium's sandbox does not start as root.
            flags.add("--no-sandbox");
        }
        Map<String, Object> capabilities = Map.of(
                "goog:chromeOptions",
                        Map.of("binary", Prerequisites.program("chromium").toString(), "args", flags),
                "goog:loggingPrefs", Map.of("browser", "WARNING"));
        int port = ClusterPorts.freeBase("127.0.0.1");
        this.address = "127.0.0.1:" + port;
        this.driver = Program.serve(address, "/status", directory.resolve("log"), "chromedriver", "--port=" + port);
        try {
            JsonElement created = post("", Map.of("capabilities", Map.of("alwaysMatch", capabilities)));
            session += "/" + created.getAsJsonObject().get("sessionId").getAsString();
        } catch (RuntimeException | AssertionError e) {
            driver.close();
            throw e;
        }
    }

    void open(String url) {
        post("/url", Map.of("url", url));
    }

    /** Runs the body of a function in the page. */
    JsonElement run(String script, Object... arguments) {
        return post("/execute/sync", Map.of("script", script, "args", arguments));
    }

    /** The text of all matching elements, one on each line. */
    String text(String selector) {
        return run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent).join('\\n')", selector)
                .getAsString();
    }

    void awaitText(String selector, String regex) {
        Pattern pattern = Pattern.compile(regex);
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> pattern.matcher(text(selector)).find(),
                () -> regex + " in " + selector + "; the page says " + text("body") + " and logged " + takeErrors());
    }

    void click(String selector) {
        post(element(selector) + "/click", Map.of());
    }

    void type(String selector, String text) {
        post(element(selector) + "/clear", Map.of());
        post(element(selector) + "/value", Map.of("text", text));
    }

    /** @param scheme {@code light} or {@code dark} */
    void prefer(String scheme) {
        Map<String, Object> media =
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme)));
        devTools("Emulation.setEmulatedMedia", media);
    }

    /** Fails the requests whose URLs match one of the patterns, until the next call. */
    void block(String... urls) {
        devTools("Network.enable", Map.of());
        devTools("Network.setBlockedURLs", Map.of("urls", urls));
    }

    private void devTools(String command, Map<String, Object> parameters) {
        post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    /** Exceptions, failed requests and violations of the security policy since the last call. */
    List<String> takeErrors() {
        return post("/se/log", Map.of("type", "browser")).getAsJsonArray().asList().stream()
                .map(entry -> entry.getAsJsonObject().get("message").getAsString())
                .toList();
    }

    void screenshot(Path file) throws IOException {
        Files.write(
                file, Base64.getDecoder().decode(call("GET", "/screenshot", "").getAsString()));
    }

    private String element(String selector) {
        JsonElement found = post("/element", Map.of("using", "css selector", "value", selector));
        return "/element/"
                + found.getAsJsonObject().asMap().values().iterator().next().getAsString();
    }

    private JsonElement post(String path, Map<String, Object> body) {
        return call("POST", path, new Gson().toJson(body));
    }

    private JsonElement call(String method, String path, String body) {
        HttpResponse<String> response = Http.send(method, address, session + path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body()).getAsJsonObject().get("value");
    }

    @Override
    public void close() {
        try (driver) {
            call("DELETE", "", "");
        }
    }
}
