package io.ringkv.raft;

import io.ringkv.common.concurrent.Threads;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.util.JavaUtils;

/** Turns the outcomes of requests to the local Ratis server into futures. */
public final class RatisRequests {
    private RatisRequests() {}

    /** A request to Ratis. */
    @FunctionalInterface
    public interface Request {
        CompletableFuture<RaftClientReply> send() throws IOException;
    }

    /**
     * Like {@link #outcome}, but never completes on the thread of Ratis that replies. Ratis replies to a leadership
     * transfer or a change of voters while it holds the division's monitor. If the caller then sent its next request on
     * that thread, it would wait forever for another thread that needs the monitor (Ratis:
     * {@code RaftServerImpl#executeSubmitServerRequestAsync}).
     */
    public static CompletableFuture<Void> outcomeOnOtherThread(Request request) {
        return outcome(() -> request.send().whenCompleteAsync((reply, failure) -> {}, Threads.perTask("ratis-reply")));
    }

    /**
     * Ratis reports failures in three ways: thrown, as an unsuccessful reply, or through the future. All of them fail
     * the returned future.
     */
    public static CompletableFuture<Void> outcome(Request request) {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        CompletableFuture<RaftClientReply> reply;
        try {
            reply = request.send();
        } catch (IOException | RuntimeException e) {
            outcome.completeExceptionally(JavaUtils.unwrapCompletionException(e));
            return outcome;
        }
        CompletableFuture<RaftClientReply> unused = reply.whenComplete((answer, failure) -> {
            if (failure != null) {
                outcome.completeExceptionally(JavaUtils.unwrapCompletionException(failure));
            } else if (!answer.isSuccess()) {
                Throwable why = answer.getException();
                outcome.completeExceptionally(why != null ? why : new IOException("refused without a reason"));
            } else {
                outcome.complete(null);
            }
        });
        return outcome;
    }
}
