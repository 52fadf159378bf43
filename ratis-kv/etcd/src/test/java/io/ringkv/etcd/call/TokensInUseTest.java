package io.ringkv.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.rpc.User;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class TokensInUseTest {
    private final TokensInUse tokens = new TokensInUse();
    private final SignedToken.Parsed token = SignedToken.parse(
            SignedToken.issue(User.newBuilder().setName("shop").build(), ByteString.copyFromUtf8("secret"), minute(0)));

    @Test
    void aTokenInUseStaysValidUntilItRestsForHalfAnHour() {
        for (int minute = 0; minute <= 240; minute += 4) {
            assertThat(tokens.claimOf(token, minute(minute)).user()).isEqualTo("shop");
            tokens.noteUse(token, minute(minute));
        }

        assertThat(tokens.claimOf(token, minute(269)).user()).isEqualTo("shop");
        assertThat(tokens.claimOf(token, minute(270)).kind()).isEqualTo(Claim.Kind.MALFORMED);
    }

    /** The renewal of a lease accepts an expired token. */
    @Test
    void aUseAfterTheExpiryDoesNotReviveAToken() {
        tokens.noteUse(token, minute(60));

        assertThat(tokens.claimOf(token, minute(61)).kind()).isEqualTo(Claim.Kind.MALFORMED);
    }

    private static Instant minute(int minute) {
        return Instant.ofEpochSecond(1_800_000_000L + 60L * minute);
    }
}
