package io.ringkv.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostNameTest {
    @ParameterizedTest
    @CsvSource({
        "kv3, debian, kv3",
        "kv3.example.com, debian, kv3",
        "10.0.0.3, kv3.example.com, kv3",
        "fd00::3, kv3, kv3",
        "localhost, Ann's Mac, AnnsMac",
        "127.0.0.1, '', node"
    })
    void aNodeTakesTheAdvertisedNameOrThatOfItsMachine(String advertised, String machine, String name) {
        assertThat(HostName.of(advertised, () -> machine)).isEqualTo(name);
    }
}
