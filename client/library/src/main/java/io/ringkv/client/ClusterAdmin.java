package io.ringkv.client;

import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Question;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends administrative requests to the shard manager through any process of the cluster. The messages are defined in
 * {@code admin.proto}. Thread-safe.
 */
public interface ClusterAdmin {

    /**
     * Changes the cluster. A change describes the desired state and is idempotent, so it is retried until a reply
     * arrives or the timeout expires. Fails with the manager's reason if it is rejected. Fails with OUTCOME_UNKNOWN if
     * no reply arrived; the caller should then repeat it.
     */
    CompletableFuture<ChangeReply> change(ChangeRequest request, Duration timeout);

    /** Queries state that only the manager has, such as operations, plans and the ring history. */
    CompletableFuture<Answer> ask(Question question, Duration timeout);
}
