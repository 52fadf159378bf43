package io.ringkv.server.frontend.write;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.lock.LockMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Says how requests use the lock queue. Pure. */
final class RequestKeys {
    private RequestKeys() {}

    /** Whether an operation that is logged writes or locks keys. */
    static boolean usesKeys(Opcode type) {
        return (type.traffic() == Opcode.Traffic.KEYS && type != Opcode.KEYSPACE_WRITE) || type == Opcode.PREPARE;
    }

    /** Whether it is a commit that must not wait: its reads would be stale by its turn, or it has locks on other shards. */
    static boolean isOptimistic(Opcode type, OperationBody body) {
        MessageBody parsed = body.parsed();
        return type != Opcode.IDEMPOTENT
                && parsed != null
                && !(parsed.checks().isEmpty() && parsed.shards().isEmpty());
    }

    /**
     * Returns the keys of a write or claim.
     *
     * @param lasting whether the request keeps its keys for longer than one log entry
     */
    static Map<ByteString, LockMode> of(OperationBody body, boolean lasting) {
        LockMode read = lasting ? LockMode.SHARED : LockMode.READ;
        LockMode write = lasting ? LockMode.EXCLUSIVE : LockMode.WRITE;
        Map<ByteString, LockMode> keys = new HashMap<>();
        MessageBody parsed = body.parsed();
        if (parsed == null) {
            body.keys().forEach(key -> keys.put(UnsafeByteOperations.unsafeWrap(key), write));
        } else if (parsed.message() instanceof SetExpiryOp set) {
            keys.put(set.getKey(), write);
        } else if (parsed.message() instanceof ClaimOp claim) {
            claim.getSharedList().forEach(key -> keys.put(key, read));
            claim.getExclusiveList().forEach(key -> keys.put(key, write));
        } else {
            parsed.checks().forEach(check -> keys.put(check.getKey(), read));
            parsed.writes().forEach(change -> keys.put(TxnMessages.keyOf(change.getItem()), write));
        }
        return keys;
    }

    /** Returns a number that the attempts of a transaction share: a hash of the keys that it read, or else of all. */
    static long fingerprint(OperationBody body) {
        Map<ByteString, LockMode> keys = of(body, true);
        List<TxnCheck> checks = Objects.requireNonNull(body.parsed()).checks();
        if (!checks.isEmpty()) {
            keys.keySet().retainAll(checks.stream().map(TxnCheck::getKey).collect(Collectors.toSet()));
        }
        return keys.hashCode();
    }
}
