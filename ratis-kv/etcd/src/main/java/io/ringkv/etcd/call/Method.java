package io.ringkv.etcd.call;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.ringkv.fairness.Work;

/**
 * One method of etcd's API.
 *
 * @param path its path in gRPC
 * @param request an instance of its request type
 * @param work as what a request is admitted, before it is parsed
 */
public record Method(String path, Message request, Shape shape, Trait trait, Work.Kind work) {
    /** How requests and replies relate. */
    public enum Shape {
        /** One request and one reply. */
        UNARY,
        /** One reply to each request, until the client stops sending. */
        PAIRS,
        /** One request, and replies until its handler is done. */
        DOWNLOAD,
        /** Replies until the client leaves. */
        ENDLESS
    }

    /** How the authentication or the connection of a method differs from the usual. */
    public enum Trait {
        NONE,
        /** The method needs no user, because clients call it before they sign in. */
        PUBLIC,
        /** It takes an expired token, because Patroni does not sign in again to renew a lease. */
        IGNORES_EXPIRY,
        /** It refuses an invalid token in a reply, because only then does jetcd sign in again. */
        REFUSES_IN_REPLY,
        /** The method may wait indefinitely, so the port must notice when its client disconnects. */
        WAITS
    }

    /** The path without the service. */
    public String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    public boolean takesOneRequest() {
        return shape == Shape.UNARY || shape == Shape.DOWNLOAD;
    }

    /** Translates a failure. Clients resume a stream only after UNAVAILABLE, and not if that says "no leader". */
    Status statusOf(Throwable failure, boolean needsLeader) {
        Status status = EtcdError.statusOf(failure);
        if (shape != Shape.ENDLESS) {
            return status;
        }
        return switch (status.getCode()) {
            case UNAVAILABLE -> (needsLeader ? EtcdError.NO_LEADER : EtcdError.TIMEOUT).status();
            case RESOURCE_EXHAUSTED -> Status.UNAVAILABLE.withDescription(status.getDescription());
            default -> status;
        };
    }
}
