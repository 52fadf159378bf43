package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Reservation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The watched keys and the queued commands of one connection. None of its calls names keys, so each runs after all
 * earlier commands, and the next command is read only after it.
 */
final class MultiExec {
    private static final int QUEUE_BYTES_MAX = 12 << 20;

    /** In place of the revision of a key whose WATCH has failed, so that EXEC does not commit. */
    private static final long UNKNOWN = -1;

    private final Store store;
    private final SharedCommits commits;
    private final List<Step<byte[]>> queue = new ArrayList<>();

    /** The mod revision of each key; 0 if it was absent. */
    private final Map<Bytes, Long> watched = new HashMap<>();

    private long queueBytes;
    private long watchedBytes;
    private boolean open;
    private boolean aborted;
    private boolean missedWatch;

    MultiExec(Store store, SharedCommits commits) {
        this.commits = commits;
        this.store = store;
    }

    boolean isOpen() {
        return open;
    }

    long heldBytes() {
        return queueBytes + watchedBytes;
    }

    byte[] multi() {
        if (open) {
            return Resp.error("ERR MULTI calls can not be nested");
        }
        open = true;
        return Resp.OK;
    }

    byte[] add(Command command, Step<byte[]> step) {
        if (!aborted) {
            queueBytes += Command.bytesOf(command.arguments());
            queue.add(step);
        }
        if (queue.size() > Limits.MAX_TXN_OPERATIONS || queueBytes > QUEUE_BYTES_MAX) {
            throw new RingKvException(
                    ErrorCode.TXN_TOO_LARGE,
                    "MULTI may queue " + Limits.MAX_TXN_OPERATIONS + " commands with " + QUEUE_BYTES_MAX + " bytes");
        }
        return Resp.line("+QUEUED");
    }

    /** Notes that a command was refused. If it was to be queued, EXEC fails. */
    void refused() {
        aborted = open;
        queue.clear();
        queueBytes = 0;
    }

    byte[] discard() {
        return open ? reset() : Resp.error("ERR DISCARD without MULTI");
    }

    /** Forgets the queue and the watched keys. */
    byte[] reset() {
        open = false;
        refused();
        watched.clear();
        watchedBytes = 0;
        missedWatch = false;
        return Resp.OK;
    }

    GatewayCall watch(Command command) {
        if (open) {
            return GatewayCall.of(Resp.error("ERR WATCH inside MULTI is not allowed"));
        }
        command.expect(1, Integer.MAX_VALUE);
        boolean missedEarlier = missedWatch;
        // A pipeline sends EXEC without having seen a refusal.
        missedWatch = true;
        List<Bytes> keys = command.keys().stream()
                .distinct()
                .filter(key -> !watched.containsKey(key))
                .toList();
        LimitChecks.checkTransaction(watched.size() + keys.size(), 0, 0);
        missedWatch = missedEarlier;
        keys.forEach(key -> watched.put(key, UNKNOWN));
        watchedBytes += Command.bytesOf(keys);
        return memory -> store.metadata(keys).thenApply(found -> {
            keys.forEach(key -> watched.put(key, 0L));
            found.forEach((key, entry) -> watched.put(key, entry.modRevision()));
            return Resp.OK;
        });
    }

    GatewayCall exec(Resp resp) {
        if (!open) {
            return GatewayCall.of(Resp.error("ERR EXEC without MULTI"));
        } else if (aborted || missedWatch) {
            byte[] reply = aborted
                    ? Resp.error("EXECABORT Transaction discarded because of previous errors.")
                    : resp.nullArray();
            reset();
            return GatewayCall.of(reply);
        }
        Map<Bytes, Long> expected = Map.copyOf(watched);
        Step<byte[]> check =
                Step.on(List.copyOf(expected.keySet()), Step.Reads.METADATA, view -> check(view, expected));
        List<Step<byte[]>> steps =
                Stream.concat(Stream.of(check), queue.stream()).toList();
        long bytes = heldBytes();
        reset();
        return memory -> {
            memory.need(bytes);
            Reservation rest = more -> memory.need(bytes + more);
            // WATCH compares revisions, which the writes of a shared commit do not have yet.
            return (expected.isEmpty() ? store.transact(commits, steps, rest) : store.transact(steps, null, rest))
                    .handle((replies, failure) -> {
                        if (failure != null && Failures.of(failure).code() != ErrorCode.REVISION_MISMATCH) {
                            throw Failures.of(failure);
                        }
                        return failure == null ? Resp.array(replies.subList(1, replies.size())) : resp.nullArray();
                    });
        };
    }

    /** Runs in each attempt, so only a change of a watched key ends the retries. */
    private static byte[] check(TransactionView view, Map<Bytes, Long> expected) {
        expected.forEach((key, revision) -> {
            if (!view.stored(key).map(KeyValue::modRevision).orElse(0L).equals(revision)) {
                throw new RingKvException(ErrorCode.REVISION_MISMATCH, "A watched key has changed");
            }
        });
        return Resp.OK;
    }
}
