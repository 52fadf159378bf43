package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.Bytes;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.ShardSpan;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.support.Passwords;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cluster refuses the requests of clients before release 0.7 that it could not carry out safely. */
final class OutdatedClientsIT extends TenantsWithCertificates {
    @ParameterizedTest
    @ValueSource(longs = {0, 50})
    void aNameIsNotReusedWhileItsFormerOwnerHasAccess(long loadRevision) {
        String name = "inn" + loadRevision;
        create(name);
        PortClient former = issue(name + "/root");
        deleteUnrecorded(name);
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace(name, PortClient.WAIT);
        KeyspaceAdminOp.Create.Builder create = KeyspaceAdminOp.Create.newBuilder()
                .setFormerId(calls.describe().join().getId())
                .setLoadRevision(loadRevision);

        assertRefused(calls.administer(7, KeyspaceAdminOp.newBuilder().setCreate(create)));

        assertThat(Keyspaces.of(cluster.client()).get(name).join()).isEmpty();
        create(name);
        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void usersAreNotChangedWithoutARecordOfTheDeletion() {
        create("hostel");
        PortClient former = issue("hostel/root");
        deleteUnrecorded("hostel");
        long version = cluster.manager("n1").state().access().version();

        assertRefused(change(AccessChange.newBuilder().setName("hostel").setDeleteKeyspace(true)));
        assertRefused(change(AccessChange.newBuilder()
                .setName("hostel")
                .setSetRoot(Passwords.ofBcrypt(ByteString.copyFromUtf8("$2a$04$" + "a".repeat(53))))));

        assertThat(cluster.manager("n1").state().access().version()).isEqualTo(version);
        create("hostel");
        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aRangeIsNotDeletedWithoutAnId() {
        Bytes key = Bytes.utf8("{a}/1");
        cluster.client().put(key, key).join();
        Span span = Span.ofPrefix(ByteString.copyFromUtf8("{a}/"));
        ShardSpan keys = span.toMessage(span.tokens());
        TxnOp emptying = TxnOp.newBuilder()
                .addSpans(SpanCheck.newBuilder().setSpan(keys).setKeys(1))
                .addWrites(TxnWrite.newBuilder()
                        .setItem(BatchItem.newBuilder()
                                .setDelete(DeleteOp.newBuilder().setKey(ByteString.copyFromUtf8("{a}/1")))))
                .build();

        assertRefused(send(
                OperationType.OPERATION_TYPE_DELETE_RANGE,
                DeleteRangeOp.newBuilder().setSpan(keys).build(),
                span));
        assertRefused(send(OperationType.OPERATION_TYPE_TXN, emptying, span));

        assertThat(cluster.client().get(key).join().value()).contains(key);
    }

    private CompletableFuture<?> send(OperationType type, MessageLite body, Span span) {
        return ShardCalls.of(cluster.client())
                .call(type, body, OperationRequest.Target.key(span.tokens().endInclusive()), PortClient.WAIT);
    }

    private CompletableFuture<?> change(AccessChange.Builder change) {
        return cluster.client()
                .admin()
                .change(ChangeRequest.newBuilder().setChangeAccess(change).build(), PortClient.WAIT);
    }

    private static void assertRefused(CompletableFuture<?> call) {
        assertThatThrownBy(call::join).hasMessageContainingAll("OPERATION_UNSUPPORTED", "Upgrade the client");
    }
}
