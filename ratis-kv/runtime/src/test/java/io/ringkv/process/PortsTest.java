package io.ringkv.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PortsTest {

    private static final ProcessAddresses KNOWN = new ProcessAddresses("h:7400", "h:7401", "h:7402");

    @Test
    void countUpFromTheFirst() {
        assertThat(Ports.from(9_000)).isEqualTo(new Ports(9_000, 9_001, 9_002));
        assertThat(Ports.from(0)).isEqualTo(Ports.ANY);
    }

    @Test
    void anyFreePortsStayTheSameOnceOthersKnowThem() {
        assertThat(Ports.ANY.keeping("h", null)).isEqualTo(Ports.ANY);
        assertThat(Ports.ANY.keeping("h", KNOWN).on("h")).isEqualTo(KNOWN);
        assertThat(new Ports(0, 7_401, 0).keeping("h", KNOWN)).isEqualTo(Ports.from(7_400));
    }

    @Test
    void configuredPortsAndAnotherHostOverrideTheFormerPorts() {
        assertThat(new Ports(1, 0, 3).keeping("h", KNOWN)).isEqualTo(new Ports(1, 7_401, 3));
        assertThat(Ports.ANY.keeping("elsewhere", KNOWN)).isEqualTo(Ports.ANY);
    }
}
