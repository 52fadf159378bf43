package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.PasswordHash;
import org.junit.jupiter.api.Test;

final class PasswordsTest {
    private static PasswordHash hash(String text) {
        return Passwords.ofBcrypt(ByteString.copyFromUtf8(text));
    }

    @Test
    void checksTheHashesOfCrypt() {
        assertThat(Passwords.matches("", hash("$2b$04$RingKvRingKvRingKvRinedNfoZBDysbp2vSCFwrsZ8CjMBAQBbWy")))
                .isTrue();
        assertThat(Passwords.matches("zoë", hash("$2b$04$RingKvRingKvRingKvRinehXIiOtawgr1mHivjK6hARn6MWObbDyO")))
                .isTrue();
        PasswordHash longest = hash("$2b$04$RingKvRingKvRingKvRinee0x4G6ikIrtoWVAND0klMVmBtxQsMUK");
        assertThat(Passwords.matches("x".repeat(71) + "y", longest)).isFalse();
        assertThat(Passwords.matches("x".repeat(72), longest)).isTrue();
        assertThat(Passwords.matches("x".repeat(100), longest)).isTrue();
    }

    @Test
    void usesBcryptOnlyIfItCoversTheWholePassword() {
        assertThat(Passwords.hashInKeyspace("x".repeat(72)))
                .matches(hash -> hash.getBcrypt() && Passwords.isBcrypt(hash.getHash()));
        assertThat(Passwords.hashInKeyspace("x".repeat(73)).getBcrypt()).isFalse();
    }
}
