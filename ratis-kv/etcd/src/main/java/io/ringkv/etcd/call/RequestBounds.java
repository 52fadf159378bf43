package io.ringkv.etcd.call;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.process.parsing.MessageBounds;
import io.ringkv.rpc.KeyspaceLimits;

/** How many bytes and elements a request may have. The port checks both before it parses the request. */
final class RequestBounds {
    /**
     * Allows fewer elements than the shard does, because a transaction has more of them in the form that the shard
     * parses.
     */
    private static final int ELEMENTS_MAX = 50_000;

    /** What each operation that a keyspace allows adds to that: a comparison, and a request in both branches. */
    private static final int ELEMENTS_PER_OPERATION = 12;

    private static final MessageBounds LARGEST = new MessageBounds(
            KeyspaceMessages.LARGEST_REQUEST_BYTES, elementsMax(KeyspaceMessages.LARGEST_TXN_OPERATIONS));

    /** For the requests of streams, which carry no values and must keep their order. */
    private static final MessageBounds IN_STREAM = new MessageBounds(KeyspaceMessages.MAX_REQUEST_BYTES, ELEMENTS_MAX);

    private RequestBounds() {}

    /** The bounds that hold whatever a keyspace allows. */
    static MessageBounds of(Method method) {
        return method.shape() == Method.Shape.UNARY ? LARGEST : IN_STREAM;
    }

    static boolean allow(KeyspaceLimits limits, int bytes, long elements) {
        return bytes <= limits.getRequestBytes() && elements <= elementsMax(limits.getTxnOperations());
    }

    private static int elementsMax(int txnOperations) {
        return ELEMENTS_MAX + ELEMENTS_PER_OPERATION * txnOperations;
    }
}
