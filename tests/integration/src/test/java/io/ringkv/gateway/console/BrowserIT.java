package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.common.SourceTree;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the console in Chromium while servers die. It leaves screenshots in {@code target/console}. */
@Tag("system")
final class BrowserIT {
    private static final String KEY = "<img src=x onerror=\"window.hacked=1\"> größe+&#%2F";
    private static final String VALUE = "</pre><script>window.hacked=1</script>";

    /** While it is set, servers ignore the manager's instructions, so operations last until the page has shown them. */
    private volatile boolean stalled;

    @Test
    void followsTheClusterAndSaysWhenItsOwnServerIsGone(@TempDir Path directory) throws IOException {
        Path screenshots = Files.createDirectories(SourceTree.ROOT.resolve("target/console"));
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(4)
                .withManagers(1)
                .withShards(4)
                .withServerSetting("etcd.port", "0");
        try (Browser browser = new Browser(directory);
                EmbeddedCluster cluster =
                        EmbeddedCluster.start(options, config -> ServerProcess.start(config, new Stalling()))) {
            String origin = "http://" + Http.addressOf(cluster, "s1") + "/";
            browser.open(origin);
            browser.awaitText("#health", "Healthy");
            assertThat(browser.text("#servers .server").lines()).containsExactly("s1", "s2", "s3", "s4");
            assertThat(browser.text("#ring .number").lines()).containsExactly("1", "2", "3", "4");

            browser.awaitText("#keyspaces", "default");
            browser.awaitText("#events", "4 shards were placed.*The cluster was created");
            browser.awaitText("[data-server=s1] td:nth-child(8)", "^\\d.*B$");
            showsTheLastBackup(browser, cluster, directory);
            showsTraffic(browser, cluster);
            showsThePastWhenItOpens(browser, origin);
            showsMarkupAsText(browser, cluster);
            browser.screenshot(screenshots.resolve("healthy.png"));
            hasTwoThemes(browser);
            signsInAndOut(browser, cluster, screenshots);

            stalled = true;
            cluster.kill("s4");
            browser.awaitText("[data-server=s4]", "Down");
            browser.awaitText("#problems", "servers down: .*s4");
            browser.awaitText("#operations", "Replace replica of shard \\d+s4");
            browser.screenshot(screenshots.resolve("server-down.png"));

            browser.block("*/console/cluster*");
            browser.awaitText("#health", "Disconnected");
            browser.block();
            browser.awaitText("#connection", "^$");

            cluster.kill("s1");
            browser.awaitText("#connection", "s1 .* does not answer");
            assertThat(browser.text("#health")).isEqualTo("Disconnected");
            browser.screenshot(screenshots.resolve("disconnected.png"));
            assertThat(browser.takeErrors())
                    .allMatch(error ->
                            error.matches(Pattern.quote(origin) + "console/(cluster|key)\\S* - Failed to load.*"));
        }
    }

    @Test
    void showsMirrorsFencesSlowedKeyspacesAndOpenPorts(@TempDir Path directory) throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(1).withServerSetting("etcd.port", "0");
        try (Browser browser = new Browser(directory);
                EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            String node = cluster.runningServers().get(0);
            String address = Http.addressOf(cluster, node);
            browser.open("http://" + address + "/");
            browser.awaitText("#keyspaces", "default");
            assertThat(browser.text("#keyspace-warnings")).isBlank();

            for (String source : new String[] {"orders", "moved"}) {
                run(cluster, "keyspace create " + source);
                run(
                        cluster,
                        "keyspace mirror %s-copy --once --source %s --from-cluster %s"
                                .formatted(source, source, cluster.endpoints()));
            }
            run(cluster, "keyspace promote moved-copy");
            browser.awaitText("#mirrors tbody", "^orders-copykeyspace orders at .* s0No process");
            browser.awaitText("#keyspaces", "movedFenced");
            browser.awaitText("#keyspace-warnings", "problem: orders-copyFenced .*: moved");

            showsASlowedKeyspace(browser, cluster, node);
            browser.screenshot(Files.createDirectories(SourceTree.ROOT.resolve("target/console"))
                    .resolve("keyspaces.png"));
            assertThat(browser.run("const list = document.getElementById('events');"
                                    + " return list.parentElement.getBoundingClientRect().bottom"
                                    + " - list.getBoundingClientRect().bottom")
                            .getAsDouble())
                    .as("the space below the events")
                    .isLessThan(20);
            showsTheProblemOfAMirrorAsText(browser);
            assertThat(browser.takeErrors()).isEmpty();
        }
    }

    private static void showsASlowedKeyspace(Browser browser, EmbeddedCluster cluster, String node) {
        String port = Objects.requireNonNull(
                cluster.server(node).gateway().addresses().get("etcd"));
        run(cluster, "keyspace set default --max-rate 2");
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    Http.send("POST", port, "/v3/kv/put", "{\"key\": \"YQ==\"}");
                    return browser.text("#slowed").contains("default is slowed: over its rate limit on " + node);
                },
                () -> "a slowed keyspace in " + browser.text("#keyspace-card"));
        browser.awaitText("#keyspaces", "defaultSlowed");
    }

    /** A problem can quote what the source has answered. */
    private static void showsTheProblemOfAMirrorAsText(Browser browser) {
        browser.run("""
                const [send, problem] = [window.fetch, arguments[0]];
                window.fetch = async (...request) =>
                    new Response((await (await send(...request)).text()).replace("No process", problem));
                """, VALUE + "\u202e");
        browser.awaitText("#mirrors .bad", Pattern.quote(VALUE + "\\u202e"));
        assertThat(browser.run("return window.hacked ?? document.querySelectorAll('#mirrors script').length")
                        .getAsInt())
                .isZero();
    }

    private static void run(EmbeddedCluster cluster, String command) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        assertThat(CommandCall.run(output, output, Map.of("RINGKV_ENDPOINTS", cluster.endpoints()), command.split(" ")))
                .as("%s: %s", command, output)
                .isZero();
    }

    private static void showsTheLastBackup(Browser browser, EmbeddedCluster cluster, Path directory) {
        browser.awaitText("#backup", "^No backup has been reported");
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        assertThat(CommandCall.run(
                        output,
                        output,
                        Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                        "backup",
                        "create",
                        directory.resolve("backup").toString()))
                .as("%s", output)
                .isZero();
        browser.awaitText("#backup", "^The last reported backup is \\d+ (s|min) old");
    }

    private static void signsInAndOut(Browser browser, EmbeddedCluster cluster, Path screenshots) throws IOException {
        String token = cluster.addUser("bob", "app/").authorization().substring("Bearer ".length());
        put(cluster, "app/k", Bytes.utf8("of bob"));
        cluster.enableAuthentication();
        browser.awaitText("#health", "Signed out");
        signIn(browser, "bob", "not his p\u00e4ssword");
        browser.awaitText("#refusal", "is wrong");
        browser.screenshot(screenshots.resolve("sign-in.png"));

        signIn(browser, "", token);
        browser.awaitText("#user", "Signed in as bob");
        browser.awaitText("#events", "^Only admins");
        assertThat(lookUp(browser, "app/k")).contains("of bob");
        browser.type("#key", "load");
        browser.click("#lookup button");
        browser.awaitText("#found", "needs the right to read");
        browser.screenshot(screenshots.resolve("denied.png"));
        assertThat(browser.run(
                                "return location.search + document.cookie + (localStorage.length + sessionStorage.length)")
                        .getAsString())
                .isEqualTo("0");

        browser.click("#sign-out");
        browser.awaitText("#health", "Signed out");
        assertThat(browser.text("#servers, #found")).isBlank();
        signIn(browser, "bob", token);
        browser.awaitText("#user", "Signed in as bob");
    }

    private static void signIn(Browser browser, String user, String secret) {
        browser.type("#name", user);
        browser.type("#secret", secret);
        browser.click("#sign-in button");
    }

    private static void showsTraffic(Browser browser, EmbeddedCluster cluster) {
        Pattern figures = Pattern.compile("(?s)[1-9][\\d,]*reads[1-9][\\d,]*writes.*sp99.*sp99.*sp99");
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    put(cluster, "load", Bytes.utf8("value"));
                    cluster.client().get(Bytes.utf8("load"), LongTimeouts.READ).join();
                    return figures.matcher(browser.text(".figures")).find()
                            && browser.text("#shards tr:first-child td:nth-child(3)")
                                    .matches("[1-9].*");
                },
                () -> "rates and latencies in " + browser.text(".figures"));
    }

    /** Each attempt reads the chart as soon as the page has its first status. */
    private static void showsThePastWhenItOpens(Browser browser, String origin) {
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    browser.open(origin);
                    browser.awaitText("#health", "^(?!Connecting)");
                    return browser.run("return document.querySelector('.line').getAttribute('d').split('L').length")
                                    .getAsInt()
                            > 4;
                },
                () -> "a filled chart");
    }

    private static void showsMarkupAsText(Browser browser, EmbeddedCluster cluster) {
        put(cluster, KEY, Bytes.utf8(VALUE + "\u001b\u202e"));

        // Followers apply an entry a little later than the leader.
        EmbeddedCluster.await(
                Http.TIMEOUT, () -> lookUp(browser, KEY).split("Same", -1).length == 3, () -> browser.text("#found"));

        assertThat(browser.text("#found .key")).isEqualTo(KEY);
        assertThat(browser.text("#found pre")).isEqualTo(VALUE + "\\u001b\\u202e");
        assertThat(browser.text("#found tbody tr").lines()).hasSize(3);
        assertThat(browser.run("return window.hacked ?? document.querySelectorAll('#found img, #found script').length")
                        .getAsInt())
                .isZero();
        assertThat(browser.text("#ring .marker")).isNotEmpty();
    }

    private static String lookUp(Browser browser, String key) {
        browser.type("#key", key);
        browser.click("#lookup button");
        browser.awaitText("#found", "^(?!Asking).");
        return browser.text("#found pre").isEmpty() ? "" : browser.text("#found");
    }

    private static void hasTwoThemes(Browser browser) {
        String background = "return getComputedStyle(document.body).backgroundColor";
        browser.prefer("light");
        String light = browser.run(background).getAsString();
        browser.prefer("dark");
        assertThat(browser.run(background).getAsString()).isNotEqualTo(light);
        browser.click("#theme");
        assertThat(browser.run(background).getAsString()).isEqualTo(light);
    }

    private static void put(EmbeddedCluster cluster, String key, Bytes value) {
        cluster.client().put(Bytes.utf8(key), value, LongTimeouts.WRITE).join();
    }

    private final class Stalling implements ServerParts {
        @Override
        public ReplicaHost instructed(ReplicaHost host, Supplier<Optional<ShardMap>> maps) {
            InvocationHandler handler = (proxy, method, arguments) ->
                    stalled && method.getName().equals("obey") ? null : method.invoke(host, arguments);
            return (ReplicaHost)
                    Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {ReplicaHost.class}, handler);
        }
    }
}
