package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.Reply;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The limits of keyspaces, and the encodings that keyspace.proto describes. */
public final class KeyspaceMessages {
    /** The keyspace that the etcd port creates by itself. */
    public static final String DEFAULT_NAME = "default";

    public static final KeyspaceLimits DEFAULT_LIMITS = KeyspaceLimits.newBuilder()
            .setQuotaBytes(1L << 30)
            .setHistoryBytes(512L << 20)
            .build();
    /** The limits of a keyspace that has not set its own. They are etcd's defaults. */
    public static final int MAX_REQUEST_BYTES = 3 << 19;

    public static final int MAX_TXN_OPERATIONS = 128;

    /** The highest limits that a keyspace may set. Snapshots and backups have room for a value of this size. */
    public static final int LARGEST_REQUEST_BYTES = 10 << 20;

    public static final int LARGEST_TXN_OPERATIONS = 16_384;

    /** The lowest limits. The port admits a request within them without knowing those of its keyspace. */
    public static final int SMALLEST_REQUEST_BYTES = 1 << 10;

    public static final int SMALLEST_TXN_OPERATIONS = 4;
    public static final long MIN_LEASE_SECONDS = 2;
    public static final long MAX_LEASE_SECONDS = 9_000_000_000L;

    /** The lowest key, and the end of a span that has none. */
    public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    public static final KeySpan ALL_KEYS = span(ZERO, ZERO);
    public static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    private KeyspaceMessages() {}

    /**
     * What the shard remembers of a transaction besides its revision. It is packed into the {@code failed_index} of the
     * reply.
     */
    public record TxnResult(boolean succeeded, boolean wrote, int deleted) {
        /** Stands for a number of deleted keys that only the history can tell. */
        public static final int UNCOUNTED = (1 << 29) - 1;

        public static TxnResult of(Reply reply) {
            return decode(reply.getFailedIndex());
        }

        public static TxnResult decode(int bits) {
            return new TxnResult((bits & 1) != 0, (bits & 2) != 0, bits >>> 2);
        }

        public int encode() {
            return (succeeded ? 1 : 0) | (wrote ? 2 : 0) | deleted << 2;
        }
    }

    /** Fills in the limits that a keyspace has not set. */
    public static KeyspaceLimits withDefaults(KeyspaceLimits limits) {
        return KeyspaceLimits.newBuilder()
                .setTxnOperations(MAX_TXN_OPERATIONS)
                .setRequestBytes(MAX_REQUEST_BYTES)
                .mergeFrom(limits)
                .build();
    }

    /** Whether any limit other than the quota and the history size is set. */
    public static boolean limitsRequests(KeyspaceLimits limits) {
        return !limits.toBuilder()
                .clearQuotaBytes()
                .clearHistoryBytes()
                .build()
                .equals(KeyspaceLimits.getDefaultInstance());
    }

    /** The id of a keyspace as operators see it: 16 hexadecimal digits. */
    public static String formatId(long id) {
        return HexFormat.of().toHexDigits(id);
    }

    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** Returns the name, or throws INVALID_ARGUMENT. */
    public static String checkName(String name) {
        if (!isName(name)) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The name of a keyspace must have 1 to 63 ASCII letters, digits or the characters . _ -, and begin with a letter or digit");
        }
        return name;
    }

    public static Token tokenOf(String name) {
        return KeyHash.token(name.getBytes(StandardCharsets.UTF_8));
    }

    public static KeySpan span(ByteString start, ByteString end) {
        return KeySpan.newBuilder().setStart(start).setEnd(end).build();
    }

    public static boolean contains(KeySpan span, ByteString key) {
        ByteString end = span.getEnd();
        return end.isEmpty()
                ? key.equals(span.getStart())
                : KEY_ORDER.compare(key, span.getStart()) >= 0 && (end.equals(ZERO) || KEY_ORDER.compare(key, end) < 0);
    }

    /** Whether the spans have a key in common. */
    public static boolean overlap(KeySpan one, KeySpan other) {
        ByteString start = KEY_ORDER.compare(one.getStart(), other.getStart()) > 0 ? one.getStart() : other.getStart();
        return contains(one, start) && contains(other, start);
    }

    /** The first key after a span; null if there is none. */
    public static byte @Nullable [] endOf(KeySpan span) {
        ByteString end = span.getEnd();
        return end.equals(ZERO) ? null : (end.isEmpty() ? span.getStart().concat(ZERO) : end).toByteArray();
    }

    /** A lease id as an entry holds it; empty for 0, which means no lease. */
    public static ByteString leaseBytes(long id) {
        return id == 0
                ? ByteString.EMPTY
                : ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, id));
    }

    public static long leaseId(ByteString bytes) {
        return bytes.isEmpty() ? 0 : bytes.asReadOnlyByteBuffer().getLong();
    }

    public static Entry leaseEntry(ByteString id, long ttlSeconds, long remainingMillis) {
        return Entry.newBuilder()
                .setLease(id)
                .setVersion(ttlSeconds)
                .setExpiresAt(Math.max(0, remainingMillis))
                .build();
    }

    /** The tag of the user that a {@linkplain #leaseEntry lease} is reserved for; 0 for none. */
    public static int ownerOf(Entry lease) {
        return (int) lease.getCreateRevision();
    }

    public static Entry withOwner(Entry lease, int owner) {
        return lease.toBuilder()
                .setCreateRevision(Integer.toUnsignedLong(owner))
                .build();
    }

    /** The steps of all branches, at all depths. */
    public static List<KeyspaceTxn.Step> allSteps(KeyspaceTxn txn) {
        List<KeyspaceTxn.Step> steps = new ArrayList<>(txn.getThenList());
        steps.addAll(txn.getOtherwiseList());
        for (int at = 0; at < steps.size(); at++) {
            steps.addAll(steps.get(at).getNested().getThenList());
            steps.addAll(steps.get(at).getNested().getOtherwiseList());
        }
        return steps;
    }
}
