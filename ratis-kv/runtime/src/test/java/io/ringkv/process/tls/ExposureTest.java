package io.ringkv.process.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.tls.Exposure.Membership;
import io.ringkv.rpc.AccessRules;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which settings let a process start, by what its data directory has seen. No test here opens a port. */
final class ExposureTest {
    private static final String FILES = "tls.ca-file=a tls.cert-file=b tls.key-file=c";

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tls.mode=auto                   | 127.0.0.1 | WITH_OTHERS | false |
            tls.mode=auto                   | 0.0.0.0   | NONE        | false | ringkv init.*tls.mode to off
            tls.mode=auto                   | 10.0.0.1  | WITH_OTHERS | true  | tls.mode to allow.*tls.mode to off
            tls.mode=off                    | 0.0.0.0   | WITH_OTHERS | false |
            default-key=/no/key             | 127.0.0.1 | ALONE       | false | /no/key.*tls.mode to off
            default-key=/no/key tls.mode=off| 127.0.0.1 | ALONE       | false |
            default-key=/no/key FILES       | 0.0.0.0   | WITH_OTHERS | true  |
            key=k                           | 0.0.0.0   | NONE        | false |
            key=k                           | 0.0.0.0   | ALONE       | false |
            key=k                           | 0.0.0.0   | WITH_OTHERS | true  | to allow.*to require
            key=k tls.mode=allow            | 0.0.0.0   | WITH_OTHERS | false |
            key=k tls.mode=require          | 0.0.0.0   | WITH_OTHERS | false |
            key=k auth.mode=required        | 0.0.0.0   | WITH_OTHERS | true  |
            key=k FILES                     | 0.0.0.0   | NONE        | false | issues its own certificate
            FILES                           | 0.0.0.0   | NONE        | false |
            FILES                           | 0.0.0.0   | WITH_OTHERS | true  |
            FILES                           | 0.0.0.0   | ALONE       | false | to required.*to optional
            FILES tls.mode=require          | 0.0.0.0   | WITH_OTHERS | false | to required.*to optional
            FILES auth.mode=optional        | 0.0.0.0   | WITH_OTHERS | false |
            FILES tls.client-cert=required  | 0.0.0.0   | WITH_OTHERS | false |
            tls.mode=off auth.mode=required | 0.0.0.0   | NONE        | false | needs TLS
            """)
    void startsOnlyOnceTheOperatorHasDecided(
            String settings, String host, Membership membership, boolean hadUsers, @Nullable String ways)
            throws IOException {
        Files.write(
                directory.resolve(AccessRulesFile.NAME),
                AccessRulesFile.encode(
                        AccessRules.newBuilder().setEnabled(hadUsers).build()));
        ThrowingCallable start = () -> Exposure.check(configOf(settings), host, directory, membership);

        if (ways == null) {
            assertThatCode(start).doesNotThrowAnyException();
        } else {
            assertThatThrownBy(start)
                    .hasMessageFindingMatch(ways)
                    .isInstanceOfSatisfying(
                            RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG_VALUE));
        }
    }

    @ParameterizedTest
    @CsvSource({"key=k", "FILES"})
    void aSecureProcessRestartsBeforeItsClusterHasAnAdmin(String settings) throws IOException {
        Exposure.record(configOf(settings), directory);

        assertThatCode(() -> Exposure.check(configOf(settings), "0.0.0.0", directory, Membership.WITH_OTHERS))
                .doesNotThrowAnyException();
    }

    @Test
    void nobodyBecomesAnAdminUnaskedIfOthersMayHoldACertificateForTheName() throws Exception {
        Path key = directory.resolve("cluster.key");
        ClusterKey.complete(key, Instant.now(), new SecureRandom());
        Path both = Files.writeString(
                directory.resolve("both.crt"),
                Files.readString(directory.resolve("ca.crt"))
                        + Issued.root("Company").chain());
        String shared = "key=" + key + " tls.ca-file=" + both;

        assertThat(configOf("key=" + key).firstAdmins(_ -> false)).containsExactly("admin");
        assertThat(configOf("key=" + key).firstAdmins("admin"::equals)).isEmpty();
        assertThat(configOf(shared).firstAdmins(_ -> false)).isEmpty();
        assertThat(configOf(shared + " auth.first-admins=admin").firstAdmins(_ -> true))
                .containsExactly("admin");
    }

    private static TlsConfig configOf(String settings) {
        Map<String, String> flags = Stream.of(settings.replace("FILES", FILES).split(" "))
                .map(setting -> setting.split("=", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
        return CertificateFilesTest.configOf(flags);
    }
}
