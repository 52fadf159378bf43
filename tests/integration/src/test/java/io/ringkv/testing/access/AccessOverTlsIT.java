package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Over TLS the member secret does not count, so members must be known by their certificates. */
@Tag("system")
final class AccessOverTlsIT {

    @Test
    void aMembersCertificateLendsItsRightsToNobody() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                        .withManagers(1)
                        .withShards(1)
                        .withTls(true));
                Calls calls = new Calls(cluster)) {
            ServerProcess server = cluster.server("s1");
            RingKvClient member = server.gateway().client();
            RingKvClient unchecked = server.access().anonymous(null).view(member);
            Credentials admin = cluster.enableAuthentication();
            calls.awaitRules();
            Bytes key = Bytes.utf8("k");
            ReadOptions read = ReadOptions.defaults().withTimeout(Calls.WAIT);

            assertThat(Calls.outcome(member.get(key, read))).isEqualTo(ErrorCode.OK);
            assertThat(Calls.outcome(unchecked.get(key, read))).isEqualTo(ErrorCode.UNAUTHENTICATED);
            assertThat(Calls.outcome(unchecked.status(read))).isEqualTo(ErrorCode.UNAUTHENTICATED);
            try (RingKvClient withSecret = cluster.newClient(
                    Credentials.header(Objects.requireNonNull(server.access().memberAuthorization())))) {
                assertThat(Calls.outcome(withSecret.get(key, read))).isEqualTo(ErrorCode.UNAUTHENTICATED);
            }
            Map<String, String> variables = new HashMap<>(Calls.as(admin));
            variables.put(
                    "RINGKV_TLS_CA", cluster.tlsDirectory().resolve("ca.crt").toString());
            assertThat(calls.command(variables, "user list --timeout 60s --endpoints " + calls.address("s1"))
                            .exitCode())
                    .isZero();
        }
    }
}
