package io.ringkv.process.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A variable that the operator did not set never stops a process, and a misspelled one is pointed out. */
final class PlatformVariablesTest {
    private static final Setting<Integer> PORT =
            Setting.of("base-port", SettingTypes.integer(0, 65_535), 7400, "The first port.");

    private final List<String> warnings = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({
        "RINGKV_SERVICE_HOST, 127.0.0.1",
        "RINGKV_SERVICE_PORT, 7400",
        "RINGKV_MANAGERS_SERVICE_PORT_CLIENT, 8400",
        "RINGKV_PORT, tcp://127.0.0.1:7400",
        "RINGKV_PORT_7400_TCP, tcp://127.0.0.1:7400",
        "RINGKV_PORT_7400_TCP_PORT, 7400",
        "RINGKV_0_PORT_53_UDP_ADDR, 127.0.0.1",
        "RINGKV_PORT_7400_TCP_PORT_END, 7402",
        "RINGKV_NAME, /web/ringkv",
        "RINGKV_ENV_RINGKV_BASE_PORT, 9000",
        "RINGKV_BASE_PORT, tcp://127.0.0.1:9000",
        "RINGKV_BASE_PORT, sctp://[::1]:9000",
    })
    void ignoresAVariableOfAServiceOrLinkEvenIfASettingHasItsName(String name, String value) {
        assertThat(load(Map.of(name, value)).origin(PORT)).isEqualTo(Origin.DEFAULT);
        assertThat(warnings).singleElement().asString().contains("Kubernetes service", name);
    }

    @Test
    void namesAllVariablesOfServicesInOneWarningAndTakesTheSettings() {
        Config config = load(Map.of(
                "RINGKV_PORT", "tcp://127.0.0.1:7400", "RINGKV_SERVICE_PORT", "7400", "RINGKV_BASE_PORT", "9000"));

        assertThat(config.get(PORT)).isEqualTo(9000);
        assertThat(warnings).singleElement().asString().endsWith(": RINGKV_PORT, RINGKV_SERVICE_PORT.");
    }

    @Test
    void warnsOfEachUnknownVariableWithoutItsValueOrControlCharacters() {
        load(Map.of("RINGKV_BASEPORT", "9000", "RINGKV_TOKEN_OF_\u001b[2JSOMEBODY", "secret"));

        assertThat(warnings)
                .containsExactly(
                        "Ignoring the unknown variable RINGKV_BASEPORT: this process has no such setting."
                                + " Did you mean RINGKV_BASE_PORT?",
                        "Ignoring the unknown variable RINGKV_TOKEN_OF_?[2JSOMEBODY: this process has no such setting.");
    }

    @Test
    void refusesAnInvalidValueOfASetting() {
        assertThatThrownBy(() -> load(Map.of("RINGKV_BASE_PORT", "74OO")))
                .hasMessageStartingWith("INVALID_CONFIG_VALUE");
    }

    private Config load(Map<String, String> variables) {
        return new ConfigLoader(Settings.of(PORT), warnings::add)
                .environment(variables, name -> false)
                .load();
    }
}
