package io.ringkv.server.frontend.service;

import com.google.protobuf.ByteString;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Rights;
import io.ringkv.common.id.ClientId;
import io.ringkv.server.frontend.access.Ownership;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.shard.SessionIds;
import io.ringkv.store.read.ShardReader;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client out of another client's session, which a shard that was restored from an older copy may have opened
 * under the same id (see {@link SessionIds}). The log has no field for the sender, so the leader checks it before it
 * proposes.
 *
 * <p>The sender is the client id in the request or, failing that, the one in the stream's hello. The Java client
 * derives its id on each shard from the latter and keeps the first 8 bytes, so only those are compared.
 *
 * <p>An instance belongs to one stream and is confined to its event loop.
 */
final class SessionOwnership {
    private @Nullable Long helloPrefix;

    /** Notes the client id in the stream's hello, which has 16 bytes. */
    void hello(ByteString client) {
        helloPrefix = client.asReadOnlyByteBuffer().getLong();
    }

    /** Marks a request with the sender of this stream. */
    void attribute(RequestHeader request) {
        ClientId named = request.clientIdOrNull();
        if (named != null && helloPrefix != null && named.high() != helloPrefix) {
            // The protocol allows a stream to carry sessions of other client ids. Its hello then proves nothing.
            helloPrefix = null;
        }
        request.senderPrefix = helloPrefix;
    }

    /**
     * The session under which a request is logged: the one that it names, or {@link SessionIds#NONE} if that is not the
     * sender's. That includes a session that is unknown now, because an entry in flight may open it for another client.
     * The refusal comes from the log, since a deposed leader does not know the newest sessions.
     */
    static long sessionOf(RequestHeader request, ShardReader state, @Nullable Caller caller, Rights rights) {
        if (caller != null
                && !rights.user().isEmpty()
                && !caller.claim().user().isEmpty()
                && request.session != SessionIds.NONE
                && !Ownership.owns(caller.tag(), state.sessionOwner(request.session))) {
            return SessionIds.NONE;
        }
        return sessionOf(request, state);
    }

    private static long sessionOf(RequestHeader request, ShardReader state) {
        if (request.session == SessionIds.NONE || SessionIds.isClientBound(request.session)) {
            return request.session;
        }
        ClientId named = request.clientIdOrNull();
        Long prefix = request.senderPrefix;
        if (named != null) {
            return named.equals(state.sessionOwner(request.session)) ? request.session : SessionIds.NONE;
        }
        if (prefix == null) {
            return request.session;
        }
        ClientId owner = state.sessionOwner(request.session);
        return owner != null && owner.high() == prefix ? request.session : SessionIds.NONE;
    }
}
