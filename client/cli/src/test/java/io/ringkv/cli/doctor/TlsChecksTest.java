package io.ringkv.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.TlsStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TlsChecksTest {
    private static final TlsStatus OFF = TlsStatus.newBuilder().setMode("off").build();

    @Test
    void warnsOfPlaintextUnlessOnlyTheOwnAccountIsServed() {
        TlsStatus own =
                OFF.toBuilder().setAudience(TlsStatus.Audience.OWN_ACCOUNT).build();
        assertThat(check(own, own)).singleElement().asString().startsWith("tls OK off");
        assertThat(check(own, OFF).get(0)).startsWith("tls WARNING");
        assertThat(check(OFF, OFF.toBuilder().setExposed(true).build()).get(0)).startsWith("tls WARNING");
        assertThat(check(secure(99).build(), secure(99).setMode("prefer").build()))
                .contains("tls WARNING plaintext is accepted by s1 (tls.mode prefer)");
        assertThat(check(TlsStatus.getDefaultInstance(), TlsStatus.getDefaultInstance()))
                .isEmpty();
    }

    @Test
    void warnsThirtyDaysBeforeTheFirstCertificateExpires() {
        assertThat(check(secure(99).build(), secure(31).build()))
                .containsExactly(
                        "tls OK required on all ports",
                        "certificates OK the first expires at 1970-02-01T00:00:00Z, on s1");
        assertThat(check(secure(99).build(), secure(29).build()).get(1))
                .startsWith("certificates WARNING expire within 30 days on s1,");
        assertThat(new TlsChecks(Map.of("s1", secure(1).build()))
                        .findings(Instant.ofEpochSecond(86_401))
                        .get(1)
                        .severity())
                .isEqualTo(DoctorFinding.Severity.FAILURE);
    }

    @Test
    void namesTheProcessesThatRejectTheirFiles() {
        assertThat(check(
                        secure(99).setReloadProblem("damaged").build(),
                        secure(99).build()))
                .contains("tls files WARNING rejected by m1");
    }

    private static TlsStatus.Builder secure(long days) {
        return TlsStatus.newBuilder().setMode("require").setExpiryEpochSeconds(days * 86_400);
    }

    private static List<String> check(TlsStatus manager, TlsStatus server) {
        return new TlsChecks(Map.of("m1", manager, "s1", server))
                .findings(Instant.EPOCH).stream()
                        .map(finding -> finding.check() + " " + finding.severity() + " " + finding.evidence())
                        .toList();
    }
}
