package io.ringkv.mirror.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class MemberProcessesTest {
    private static final String MEMBER = "etcd_server_id{server_id=\"ab\"} 1\n";
    private static final String START = "process_start_time_seconds 1.79908470001e+09\n";

    @Test
    void onlyAnotherStartChangesTheId() {
        long id = MemberProcesses.idIn(MEMBER + "go_goroutines 90\n" + START, 0xab);

        assertThat(id).isNotZero().isEqualTo(MemberProcesses.idIn(MEMBER + "go_goroutines 95\n" + START, 0xab));
        assertThat(MemberProcesses.idIn(MEMBER + START.replace("01e", "02e"), 0xab))
                .isNotIn(0L, id);
    }

    @Test
    void theMetricsOfAProxyOrAnotherMemberIdentifyNothing() {
        assertThat(MemberProcesses.idIn(START, 0xab)).isZero();
        assertThat(MemberProcesses.idIn(MEMBER + START, 0xac)).isZero();
        assertThat(MemberProcesses.idIn(MEMBER, 0xab)).isZero();
    }
}
