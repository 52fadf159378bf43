package io.ringkv.etcd.keyspace;

import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.concurrent.CompletableFuture;

/** Reads a keyspace with some consistency. */
@FunctionalInterface
public interface KeyspaceReads {
    CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read);
}
