package io.ringkv.server.frontend.write;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.lock.LockMode;
import io.ringkv.server.lock.LockSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Says how requests use the lock queue. Pure. */
final class RequestKeys {
    private RequestKeys() {}

    /** Whether a write passes through the lock queue. A transaction always does, because its outcome ends its claim. */
    static boolean usesKeys(OperationBody body) {
        MessageBody parsed = body.parsed();
        return parsed == null
                ? body.keyCount() > 0
                : parsed.message() instanceof TxnOp
                        || parsed.keys().keepsLocks()
                        || !parsed.keys().keys().isEmpty()
                        || !parsed.keys().ranges().isEmpty();
    }

    /**
     * Whether it is a commit that must not wait: its reads would be stale by its turn, or it has locks on other shards.
     */
    static boolean isOptimistic(Opcode type, OperationBody body) {
        MessageBody parsed = body.parsed();
        return type != Opcode.IDEMPOTENT
                && parsed != null
                && !(parsed.checks().isEmpty()
                        && parsed.spans().isEmpty()
                        && parsed.shards().isEmpty());
    }

    /**
     * Returns the keys and spans of a write or claim.
     *
     * @param lasting whether the request keeps its keys for longer than one log entry
     */
    static LockSet of(OperationBody body, boolean lasting, @Nullable String user) {
        LockMode read = lasting ? LockMode.SHARED : LockMode.READ;
        LockMode write = lasting ? LockMode.EXCLUSIVE : LockMode.WRITE;
        Map<ByteString, LockMode> keys = new HashMap<>();
        Map<Span, LockMode> spans = new HashMap<>();
        MessageBody parsed = body.parsed();
        if (parsed == null) {
            body.keys().forEach(key -> keys.put(UnsafeByteOperations.unsafeWrap(key), write));
        } else {
            parsed.keys()
                    .ranges()
                    .forEach(range -> spans.put(
                            range.span(),
                            range.access().writes() || !range.written().isEmpty() ? write : read));
            // Writes are listed after reads, so a key that is both read and written gets the stronger lock.
            parsed.keys().keys().forEach(key -> keys.put(key.key(), key.access().writes() ? write : read));
        }
        return new LockSet(keys, spans, user);
    }

    /**
     * How long a new part is left to its living client. The client may have given it up, and its ABORT may have been
     * lost or have come first. A hold for the transaction's whole timeout would then starve the next attempt, which
     * waits for the part.
     *
     * @param budgetLeftMillis until the deadline of the PREPARE, which is far only for a transaction that may be slow
     *     on the wire
     */
    static long partHoldMillis(PrepareOp prepare, long askedMillis, long budgetLeftMillis) {
        // A part with a span delays all writers of a prefix.
        return Math.min(
                askedMillis, Math.max(Limits.MAX_CLAIM_MILLIS, prepare.getSpansCount() > 0 ? 0 : budgetLeftMillis));
    }

    /**
     * Returns a number that the attempts of a transaction share: a hash of where it scanned, or else of the keys that
     * it read, or else of all.
     */
    static long fingerprint(OperationBody body) {
        LockSet used = of(body, true, null);
        if (!used.spans().isEmpty()) {
            return used.spans().keySet().stream()
                    .map(Span::start)
                    .collect(Collectors.toSet())
                    .hashCode();
        }
        Map<ByteString, LockMode> keys = new HashMap<>(used.keys());
        List<TxnCheck> checks = Objects.requireNonNull(body.parsed()).checks();
        if (!checks.isEmpty()) {
            keys.keySet().retainAll(checks.stream().map(TxnCheck::getKey).collect(Collectors.toSet()));
        }
        return keys.hashCode();
    }
}
