package io.ringkv.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.command.CliContext;
import io.ringkv.client.TlsOptions;
import io.ringkv.rpc.support.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the options that all commands share may stand, and where their defaults come from. */
final class GlobalOptionsTest {
    private final MemoryClient client = new MemoryClient();
    private final Map<String, String> environment = new HashMap<>();
    private final List<HostPort> endpoints = new ArrayList<>();
    private Optional<TlsOptions> tls = Optional.empty();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path home;

    @BeforeEach
    void setHome() {
        environment.put("HOME", home.toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--endpoints a:1 -o json --timeout 1.5s op pause",
                "--endpoints=http://a:1/ --output=json --timeout=1s500ms op pause",
                "-qojson op --endpoints a:1 pause --timeout 1.5s",
                "-vo json --no-color --timeout 1.5s op --endpoints a:1 pause",
                "--endpoints b:2 -o raw --timeout 9s op pause --endpoints a:1 -o json --timeout 1.5s"
            })
    void optionsMayStandAnywhereAndTheLastWins(String command) {
        CommandRun run = run(command);

        assertThat(run.out()).as(run.err()).contains("\"changed\" : true");
        assertThat(endpoints).containsExactly(new HostPort("a", 1));
        assertThat(client.changeTimeout).isEqualTo(Duration.ofMillis(1500));
    }

    @Test
    void aCommandIgnoresAnOptionThatItLacksOnlyIfThatStandsBeforeIt() {
        assertThat(run("--endpoints a:1 version").exitCode()).isZero();
        assertThat(run("--endpoints a:1 shard --help").out()).startsWith("Usage: ringkv shard");
        assertThat(run("version --endpoints a:1").err()).startsWith("UNKNOWN_FLAG");
    }

    @Test
    void aLongTimeoutAlsoCoversTheWaitForTheShardMap() {
        client.waitsForMap = 3;
        assertThat(run("compact").err()).startsWith("NO_ENDPOINT_REACHABLE");
        assertThat(run("compact --timeout 15s").err()).doesNotContain("NO_ENDPOINT_REACHABLE");
    }

    @Test
    void argumentsAfterTwoDashesAreNoOptions() {
        assertThat(run("-q put -- -o json").out()).isEqualTo("OK\n");
        assertThat(run("get -- -o").out()).isEqualTo("json\n");
    }

    @Test
    void errorsFollowTheFormatAndNameTheMistake() {
        assertThat(run("-o json get missing").err()).startsWith("{").contains("KEY_NOT_FOUND");
        assertThat(run("--output=json statu").err()).startsWith("{").contains("Did you mean status?");
        assertThat(run("--endpoint a:1 status").err()).contains("Did you mean --endpoints?");
        assertThat(run("--endpoints").err()).contains("Missing required parameter for option '--endpoints'");
        assertThat(run("--endpoints https://a:1 status").err()).contains("TLS");
    }

    @Test
    void aFlagPrecedesAVariableAndEndpointsPrecedeAProfile() throws IOException {
        assertThat(endpointsOf("op pause")).startsWith("[localhost:7400");
        Files.writeString(profile("default"), "endpoints = default:1");
        Files.writeString(profile("test"), "endpoints = test:1");
        Files.writeString(profile("prod"), "endpoints = prod:1");
        assertThat(endpointsOf("op pause")).isEqualTo("[default:1]");
        environment.put("RINGKV_PROFILE", "test");
        assertThat(endpointsOf("op pause")).isEqualTo("[test:1]");
        environment.put("RINGKV_ENDPOINTS", "variable:1");
        assertThat(endpointsOf("op pause")).isEqualTo("[variable:1]");
        assertThat(endpointsOf("--profile prod op pause")).isEqualTo("[prod:1]");
        assertThat(endpointsOf("--endpoints flag:1 op pause --profile prod")).isEqualTo("[flag:1]");
    }

    @Test
    void aProfileMayBeWrittenByAnyEditor() throws IOException {
        String text = "# staging\r\n\r\n  endpoints: \"http://a:1, [::1]:2\"  # two of five\r\ntimeout=1m30s\r\n";
        environment.put("XDG_CONFIG_HOME", home.resolve(".config").toString());
        environment.remove("HOME");

        for (byte[] bytes : List.of(text.getBytes(UTF_16), ("\ufeff" + text).getBytes(UTF_8))) {
            Files.write(profile("p"), bytes);

            assertThat(endpointsOf("--profile p op pause")).isEqualTo("[a:1, [::1]:2]");
            assertThat(client.changeTimeout).isEqualTo(Duration.ofSeconds(90));
        }
    }

    @Test
    void aProfileShortensNoWait() throws IOException {
        Files.writeString(profile("default"), "timeout = 2s");

        run("op pause");
        assertThat(client.changeTimeout).isEqualTo(Duration.ofSeconds(2));
        client.status = client.status.toBuilder().setComplete(true).build();
        run("server drain s1 --wait");
        assertThat(client.changeTimeout).isEqualTo(Duration.ofSeconds(30));
    }

    @ParameterizedTest
    @CsvSource({
        "endpoint = a:1, 'line 1, is invalid. The key endpoint is unknown'",
        "a b c, KEY = VALUE",
        "endpoints = a, has no port",
        "timeout = soon, is not a duration",
        "timeout = 1s, sets no endpoints"
    })
    void aBadProfileReachesNoCluster(String text, String problem) throws IOException {
        Path file = Files.writeString(profile("p"), text);

        CommandRun run = run("--profile p op pause");

        assertThat(run.exitCode()).isEqualTo(78);
        assertThat(run.err()).contains(file.toString(), problem);
        assertThat(endpoints).isEmpty();
    }

    @Test
    void aMissingProfileReachesNoCluster() throws IOException {
        assertThat(run("--profile p op pause").err())
                .contains("does not exist", profile("p").toString());
        assertThat(endpoints).isEmpty();
    }

    private Path profile(String name) throws IOException {
        return Files.createDirectories(home.resolve(".config/ringkv/profiles")).resolve(name + ".conf");
    }

    @Test
    void tlsFilesComeFromFlagsThenVariablesThenTheProfile() throws IOException {
        assertThat(tlsOf("op pause")).isEmpty();
        assertThat(run("--tls-cert c --tls-key k op pause").err()).contains("needs --tls-ca");
        assertThat(run("--tls-ca a --tls-cert c op pause").err()).contains("must be given together");

        Path file = Files.writeString(
                profile("default"), "endpoints = https://a:1\ntls-ca = ca.crt\ntls-cert = ~/c\ntls-key = /k");
        TlsOptions saved =
                TlsOptions.trusting(file.resolveSibling("ca.crt")).withCertificate(home.resolve("c"), Path.of("/k"));
        assertThat(tlsOf("op pause")).contains(saved);
        assertThat(tlsOf("--tls-ca off op pause --endpoints a:1")).isEmpty();

        environment.put("RINGKV_TLS_CA", "env.crt");
        assertThat(tlsOf("op pause")).contains(TlsOptions.trusting(Path.of("env.crt")));
        assertThat(tlsOf("op pause --profile default")).contains(saved);
        assertThat(tlsOf("--tls-ca flag.crt op pause")).contains(TlsOptions.trusting(Path.of("flag.crt")));
    }

    private Optional<TlsOptions> tlsOf(String command) {
        assertThat(run(command).err()).isEmpty();
        return tls;
    }

    private String endpointsOf(String command) {
        assertThat(run(command).err()).isEmpty();
        return endpoints.toString();
    }

    private CommandRun run(String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        endpoints.clear();
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                err,
                environment,
                false,
                false,
                options -> {
                    endpoints.addAll(options.endpoints());
                    tls = options.tls();
                    return client;
                },
                false);
        int exitCode = Main.run(context, command.split(" ", -1));
        return new CommandRun(exitCode, out.toByteArray(), err.toString(UTF_8));
    }
}
