package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses the console's views of keys in Chromium, under a subpath of a default nginx. It leaves screenshots in
 * {@code target/console}.
 */
@Tag("system")
@RingKvTest(servers = 1, managers = 1, shards = 2, settings = "etcd.port=0")
final class KeyBrowserIT {
    private static final Bytes KEY = Bytes.utf8("app/..//<b>größe + 100%&#");
    private static final Path SCREENSHOTS = SourceTree.path("target/console");

    @Test
    void browsesAndEditsWithTheUsersRights(EmbeddedCluster cluster, @TempDir Path directory) throws IOException {
        Files.createDirectories(SCREENSHOTS);
        RingKvClient client = cluster.client();
        client.history().configure(true, Duration.ofHours(1)).join();
        IntStream.range(100, 160)
                .forEach(i -> client.put(Bytes.utf8("app/" + i), Bytes.utf8("a\r\nb"), LongTimeouts.WRITE)
                        .join());
        for (String lock : List.of("app/lock", "secret/lock")) {
            client.lock(
                            Bytes.utf8(lock),
                            LockOptions.defaults().withTtl(Duration.ofHours(1)).withValue(Bytes.utf8("worker-7")))
                    .join();
        }
        int port = ClusterPorts.freeBase("127.0.0.1");
        Process nginx = proxy(directory, port, Http.addressOf(cluster, "s1"));
        try (Browser browser = new Browser(directory)) {
            Await.until(() -> Files.exists(directory.resolve("pid")));
            browser.open("http://127.0.0.1:" + port + "/kv/#keys?prefix=app/1");
            pages(browser, client.blocking());
            edits(browser, client.blocking());
            opensFolders(browser);
            readsAKeyspace(browser, cluster);
            browser.click("nav a[href='#leases']");
            browser.awaitText("#lock-list", "app/lockworker-7.*secret/lock");
            browser.screenshot(SCREENSHOTS.resolve("leases.png"));

            String token = cluster.addUser("bob", "app/").authorization().substring("Bearer ".length());
            cluster.enableAuthentication();
            browser.awaitText("#health", "Signed out");
            browser.type("#secret", token);
            browser.click("#sign-in button");
            browser.awaitText("#lock-list", "app/lock");
            assertThat(browser.text("#lock-list")).doesNotContain("secret");
            browser.click("#lock-list a");
            browser.awaitText("#facts", "with lease");
            browser.awaitText("#key-list", "needs the right to read");
            browser.click("#keyspace option[value=default]");
            browser.awaitText("#key-list", "needs the right to read these keys in keyspace default");
        } finally {
            nginx.destroyForcibly();
        }
    }

    private static void pages(Browser browser, BlockingRingKvClient client) {
        browser.awaitText("#key-list", "app/100.*app/149");
        browser.click("#next-page");
        browser.awaitText("#key-list tbody", "^app/150.*app/159");
        browser.click("#key-list a");
        browser.awaitText("#facts", "version 1, no TTL");
        browser.click("#save");
        browser.awaitText("#outcome", "Saved");
        assertThat(client.get("app/150").value()).contains(Bytes.utf8("a\r\nb"));
    }

    private static void edits(Browser browser, BlockingRingKvClient client) throws IOException {
        browser.click("#new-key");
        browser.type("#entry-key", KEY.toUtf8());
        browser.type("#entry-ttl", "1h");
        save(browser, "first", "Saved");
        save(browser, "<i>second</i>", "Saved");
        browser.awaitText("#facts", "version 2, expires in");
        assertThat(browser.text("#history")).containsSubsequence("<i>second</i>", "first");

        client.put(KEY, Bytes.utf8("theirs"));
        save(browser, "mine", "has changed since it was read");
        assertThat(client.get(KEY).value()).contains(Bytes.utf8("theirs"));
        browser.screenshot(SCREENSHOTS.resolve("keys.png"));

        browser.click("#editor .reload");
        browser.awaitText("#facts", "version 3");
        browser.click("#delete");
        assertThat(client.get(KEY).value()).isPresent();
        browser.click("#delete");
        browser.awaitText("#outcome", "Deleted");
        assertThat(client.get(KEY).value()).isEmpty();
    }

    private static void opensFolders(Browser browser) {
        browser.click("#path a");
        browser.awaitText("#key-list tbody", "^app/foldersecret/folder$");
        browser.click("#key-list tr:last-child .folder");
        browser.awaitText("#key-list tbody", "^secret/lock");
        browser.click("#path a");
        browser.awaitText("#key-list tbody", "^app/folder");
        browser.click("#folders");
        browser.awaitText("#key-list tbody", "^app/100");
        browser.click("#folders");
        browser.awaitText("#key-list tbody", "^app/folder");
    }

    private static void readsAKeyspace(Browser browser, EmbeddedCluster cluster) throws IOException {
        String port = Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("etcd"));
        Await.until(() -> Http.send("POST", port, "/v3/lease/grant", "{\"ID\": 255, \"TTL\": 3600}")
                        .statusCode()
                == 200);
        // The key is pods/web, and the value running.
        Http.send(
                "POST", port, "/v3/kv/put", "{\"key\": \"cG9kcy93ZWI=\", \"value\": \"cnVubmluZw==\", \"lease\": 255}");
        browser.awaitText("#keyspace", "Keyspace default");
        browser.click("#keyspace option[value=default]");
        browser.awaitText("#key-list tbody", "^pods/folder$");
        browser.click("#key-list .folder");
        browser.awaitText("#key-list tbody", "^pods/web");
        browser.click("#key-list a");
        browser.awaitText("#facts", "revision 2, version 1, expires in .* with lease 00000000000000ff");
        assertThat(browser.run("return document.getElementById('entry-value').value")
                        .getAsString())
                .isEqualTo("running");
        browser.screenshot(SCREENSHOTS.resolve("keyspace.png"));

        Http.send("POST", port, "/v3/kv/put", "{\"key\": \"YmlnIQ==\", \"value\": \"" + "eHh4".repeat(400_000) + "\"}");
        browser.run("location.hash = '#keys?keyspace=default&key=big!'");
        browser.awaitText("#facts", "too large to show");
    }

    private static void save(Browser browser, String value, String outcome) {
        browser.type("#entry-value", value);
        browser.click("#save");
        browser.awaitText("#outcome", outcome);
    }

    private static Process proxy(Path directory, int port, String target) throws IOException {
        String paths = Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
                .map(name -> name + "_temp_path temp;")
                .collect(Collectors.joining());
        Files.writeString(
                directory.resolve("nginx.conf"),
                "daemon off; master_process off; pid pid; events {} http { access_log off; " + paths
                        + " server { listen 127.0.0.1:" + port + "; location /kv/ { proxy_pass http://" + target
                        + "/; } } }");
        return new ProcessBuilder(
                        Prerequisites.program("nginx").toString(),
                        "-e",
                        "error.log",
                        "-p",
                        directory.toString(),
                        "-c",
                        "nginx.conf")
                .start();
    }
}
