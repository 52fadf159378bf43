package io.ringkv.etcd.transport;

import com.google.protobuf.Message;
import io.netty.channel.Channel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Encodes the replies of one call in their order. Large ones are encoded on another thread, so that they delay no other
 * call.
 */
final class ReplyEncoder {
    private static final int LARGE_BYTES = 1 << 20;

    private final Executor worker;
    private final Channel channel;
    private CompletableFuture<?> last = CompletableFuture.allOf();

    ReplyEncoder(Executor worker, Channel channel) {
        this.worker = worker;
        this.channel = channel;
    }

    void encode(Message reply, Function<Message, byte[]> encoding, Consumer<byte[]> output) {
        if (reply.getSerializedSize() < LARGE_BYTES) {
            afterReplies(() -> output.accept(encoding.apply(reply)));
        } else {
            append(last.thenApplyAsync(earlier -> encoding.apply(reply), worker)
                    .thenAcceptAsync(output, channel.eventLoop()));
        }
    }

    void afterReplies(Runnable action) {
        append(last.thenRun(action));
    }

    /** No later reply or status may be sent without this step, so its failure closes the connection. */
    private void append(CompletableFuture<?> step) {
        last = step;
        var unused = step.whenComplete((sent, failure) -> {
            if (failure != null) {
                channel.pipeline().fireExceptionCaught(failure);
            }
        });
    }
}
