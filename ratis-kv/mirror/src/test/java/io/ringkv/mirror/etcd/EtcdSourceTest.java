package io.ringkv.mirror.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.Member;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.StatusResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EtcdSourceTest {
    private static final List<Member> TWO = List.of(
            Member.newBuilder().setID(1).build(), Member.newBuilder().setID(2).build());

    private static StatusResponse status(long member, String version) {
        return StatusResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setMemberId(member))
                .setVersion(version)
                .build();
    }

    @ParameterizedTest
    @CsvSource({"3.4.45,false", "3.5.33,false", "'',false", "3.6.0,true", "3.7.0-rc.0,true", "3.10.1,true", "4.0.0,true"
    })
    void theOldestMemberDecidesWhetherAFencedEtcdChecksRights(String version, boolean checks) {
        assertThat(EtcdSource.allCheckRights(TWO, List.of(status(1, "3.6.14"), status(2, version))))
                .isEqualTo(checks);
    }

    @Test
    void aMemberThatHasNotAnsweredMayNotCheckRights() {
        assertThat(EtcdSource.allCheckRights(TWO, List.of(status(1, "3.6.14"), status(1, "3.6.14"))))
                .isFalse();
        assertThat(EtcdSource.allCheckRights(List.of(), List.of())).isFalse();
    }
}
