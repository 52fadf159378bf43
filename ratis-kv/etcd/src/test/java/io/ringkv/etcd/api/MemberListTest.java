package io.ringkv.etcd.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.Vitals;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemberListTest {
    private static final ServerStatus SELF = heard(1, Map.of("etcd", "kv1:2379"));

    private final MemberList members = new MemberList();

    private static ServerStatus silent(long id, ServerState state) {
        return ServerStatus.newBuilder()
                .setServer(ServerRecord.newBuilder()
                        .setServerId(id)
                        .setClientAddress("kv" + id + ":7400")
                        .setState(state))
                .build();
    }

    private static ServerStatus heard(long id, Map<String, String> ports) {
        return silent(id, ServerState.SERVER_STATE_ACTIVE).toBuilder()
                .setVitals(Vitals.newBuilder().putAllEtcdAddresses(ports))
                .build();
    }

    private List<String> addresses() {
        return members.of("etcd", SELF).values().stream()
                .map(MemberList.Entry::address)
                .toList();
    }

    @Test
    void aDeadServerKeepsWhatItReportedUntilItIsRemoved() {
        members.update(List.of(heard(3, Map.of()), heard(2, Map.of("etcd", "kv2:2479")), SELF));
        members.update(
                List.of(silent(3, ServerState.SERVER_STATE_DOWN), silent(2, ServerState.SERVER_STATE_DOWN), SELF));
        assertThat(addresses()).containsExactly("kv1:2379", "kv2:2479");

        members.update(List.of(silent(2, ServerState.SERVER_STATE_REMOVED), SELF));
        assertThat(addresses()).containsExactly("kv1:2379");
    }

    @Test
    void aServerThatDiedBeforeThisOneAskedIsListedWithTheSamePort() {
        members.update(
                List.of(silent(2, ServerState.SERVER_STATE_SUSPECT), silent(3, ServerState.SERVER_STATE_JOINING)));

        assertThat(addresses()).containsExactly("kv1:2379", "kv2:2379");
    }
}
