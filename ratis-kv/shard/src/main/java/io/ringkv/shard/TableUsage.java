package io.ringkv.shard;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.limit.UserCounts;

/** What each user has in the tables of a shard. It is derived from the replicated state, and any thread may read it. */
public record TableUsage(UserCounts sessions, UserCounts results, UserCounts leases) {
    public TableUsage() {
        this(new UserCounts(), new UserCounts(), new UserCounts());
    }

    /** The tag of the user who opened the session of this client. */
    public static int userOf(ClientId client) {
        return (int) (client.low() >>> Integer.SIZE);
    }

    /** The tag of the user to whom a lease was granted. */
    public static int userOf(ByteString lease) {
        return lease.asReadOnlyByteBuffer().slice().getInt(Integer.BYTES);
    }

    public long sessionBytes(int user) {
        return sessions.of(user) * SessionTable.SESSION_BYTES + results.of(user) * SessionTable.RESULT_BYTES;
    }
}
