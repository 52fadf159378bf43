package io.ringkv.etcd.keyspace;

import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.concurrent.CompletableFuture;

/** Reads a keyspace with some consistency. */
@FunctionalInterface
public interface KeyspaceReads {
    CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read);

    /** The record of the name in any state. */
    default CompletableFuture<KeyspaceRecord> describe() {
        return read(KeyspaceReadOp.newBuilder().setDescribe(true)).thenApply(page -> page.getKeyspaces(0));
    }
}
