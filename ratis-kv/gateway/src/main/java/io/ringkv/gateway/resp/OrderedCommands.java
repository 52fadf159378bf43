package io.ringkv.gateway.resp;

import io.netty.buffer.ByteBuf;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Reservation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Lets the commands of one connection take effect in order, without a round trip for each. The commands on keys that
 * have arrived together run as one transaction. If that is refused, they run one by one, so that each gets its own
 * result.
 *
 * <p>Invariant: every call runs alone, and the next command is read only after it. All commands of a batch have arrived
 * before its transaction starts, and none is answered before it ends, so they take effect at its instant, one after the
 * other.
 */
final class OrderedCommands {
    /** Fewer commands are not worth the round trips of a transaction, nor its conflicts. */
    private static final int BATCH_COMMANDS_MIN = 4;

    private static final int BATCH_COMMANDS_MAX = 500;
    private static final int BATCH_BYTES_MAX = 256 << 10;
    private static final Set<String> INCREMENTS = Set.of("INCR", "DECR", "INCRBY", "DECRBY");

    /** Failures that one command can cause for its whole batch. */
    private static final Set<ErrorFamily> OWN_FAILURES = Set.of(
            ErrorFamily.INVALID_ARGUMENT, ErrorFamily.CONDITION_FAILED, ErrorFamily.FORBIDDEN, ErrorFamily.READ_ONLY);

    private final Store store;
    private final SharedCommits commits;
    private final StringCommands strings;
    private final Ttls ttls;
    private final Deque<Command> oneByOne = new ArrayDeque<>();
    private long batchBytes;

    private static final class Alone implements GatewayCall {
        private final GatewayCall call;
        private final int requests;

        Alone(GatewayCall call, int requests) {
            this.call = call;
            this.requests = requests;
        }

        @Override
        public int requests() {
            return requests;
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return call.run(memory);
        }

        @Override
        public boolean isRead() {
            return call.isRead();
        }
    }

    OrderedCommands(Store store, SharedCommits commits, StringCommands strings, Ttls ttls) {
        this.commits = commits;
        this.store = store;
        this.strings = strings;
        this.ttls = ttls;
    }

    /** Returns a call that runs after all earlier ones, and before all later ones. */
    static GatewayCall alone(GatewayCall call) {
        return new Alone(call, 1);
    }

    /** The next command of a batch that runs one by one; null if there is none. It comes before any further input. */
    @Nullable
    GatewayCall nextOfBatch(Resp resp) {
        return oneByOne.isEmpty() ? null : alone(callOf(oneByOne.remove(), resp));
    }

    long heldBytes() {
        return oneByOne.isEmpty() ? 0 : batchBytes;
    }

    /** Consumes the commands that can run together with the first. Returns null unless that is a command on keys. */
    @Nullable
    GatewayCall batch(Command first, ByteBuf input, Resp resp) {
        Step<byte[]> step = CommandSteps.of(first, resp, ttls);
        if (step == null) {
            return null;
        }
        List<Command> commands = new ArrayList<>(List.of(first));
        List<Step<byte[]>> steps = new ArrayList<>(List.of(step));
        batchBytes = Command.bytesOf(first.arguments());
        if (input.isReadable()) {
            readMore(input, commands, steps, resp);
        }
        if (commands.stream()
                .allMatch(command ->
                        INCREMENTS.contains(command.name()) && command.key().equals(first.key()))) {
            return new Alone(memory -> increment(commands, resp, memory), commands.size());
        } else if (commands.size() < BATCH_COMMANDS_MIN) {
            oneByOne.addAll(commands);
            return nextOfBatch(resp);
        }
        return new Alone(
                memory -> store.transact(commits, steps, memory)
                        .thenApply(Resp::concat)
                        .exceptionally(failure -> {
                            RingKvException reason = Failures.of(failure);
                            if (!OWN_FAILURES.contains(reason.family())
                                    || reason.code().effect() != Effect.NOT_APPLIED) {
                                throw reason;
                            }
                            oneByOne.addAll(commands);
                            return new byte[0];
                        }),
                commands.size());
    }

    /** Leaves anything in the input that is not a whole and valid command on keys. */
    private void readMore(ByteBuf input, List<Command> commands, List<Step<byte[]>> steps, Resp resp) {
        RespReader reader = new RespReader();
        ByteBuf ahead = input.duplicate();
        try {
            while (commands.size() < BATCH_COMMANDS_MAX && batchBytes < BATCH_BYTES_MAX) {
                List<Bytes> words = reader.next(ahead, false);
                if (words == null || words.isEmpty()) {
                    return;
                }
                Command command = Command.of(words, commands.get(0).prefix());
                Step<byte[]> step = CommandSteps.of(command, resp, ttls);
                if (step == null) {
                    return;
                }
                commands.add(command);
                steps.add(step);
                batchBytes += Command.bytesOf(words);
                input.readerIndex(ahead.readerIndex());
            }
        } catch (Command.Refusal | RingKvException invalid) {
            // The protocol reads this command again, and then reports the mistake.
        }
    }

    /** Increments of one key share an operation of the shard, which cannot conflict. */
    private CompletableFuture<byte[]> increment(List<Command> commands, Resp resp, Reservation memory) {
        List<GatewayCall> calls =
                commands.stream().map(command -> callOf(command, resp)).toList();
        IntStream.range(1, calls.size()).forEach(i -> calls.get(i).follow(calls.get(i - 1)));
        List<byte[]> replies = new ArrayList<>();
        CompletableFuture<Void> done = CompletableFuture.allOf();
        for (GatewayCall call : calls) {
            done = done.thenCompose(earlier -> call.run(memory))
                    .exceptionally(failure -> Resp.error(Failures.of(failure)))
                    .thenAccept(replies::add);
        }
        return done.thenApply(last -> Resp.concat(replies));
    }

    private GatewayCall callOf(Command command, Resp resp) {
        return Objects.requireNonNull(strings.callOf(command, resp));
    }
}
