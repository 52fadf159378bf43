package io.ringkv.server.frontend;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.ScanOp;
import io.ringkv.server.replica.ShardReplica;
import java.util.function.LongConsumer;

/** Asks leaders on other servers for the revision of a shard. */
@FunctionalInterface
public interface LeaderRevisionClient {

    /** The request for the revision: a scan of an empty range, which needs no store lookup. */
    ScanOp EMPTY_SCAN = ScanOp.newBuilder()
            .setStart(ByteString.copyFromUtf8("a"))
            .setEnd(ByteString.copyFromUtf8("a"))
            .setLimit(1)
            .build();
    /**
     * Asks a server, which is believed to lead the shard, for the revision of the shard by a linearizable read that
     * begins after this call. The answer is given on any thread, or never. Does not block.
     */
    void askRevision(ServerId leader, ShardReplica replica, LongConsumer answer);
}
