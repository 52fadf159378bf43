package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.ShardSpan;
import io.ringkv.rpc.SpanClaim;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The users' keys from one up to, and without, another, in unsigned byte order.
 *
 * @param end empty if there is no upper bound
 */
public record Span(ByteString start, ByteString end) {
    public static Span of(ShardSpan message) {
        return new Span(message.getStart(), message.getEnd());
    }

    public static Span of(SpanClaim message) {
        return new Span(message.getStart(), message.getEnd());
    }

    public static Span of(BulkDelete.Range message) {
        return new Span(message.getStart(), message.getEnd());
    }

    public static Span of(DeletionStep message) {
        return new Span(message.getStart(), message.getEnd());
    }

    public static Span ofKey(ByteString key) {
        return new Span(key, key.concat(KeyspaceMessages.ZERO));
    }

    public static Span ofPrefix(ByteString prefix) {
        int length = prefix.size();
        while (length > 0 && prefix.byteAt(length - 1) == (byte) 0xff) {
            length--;
        }
        byte[] end = prefix.substring(0, length).toByteArray();
        if (length > 0) {
            end[length - 1]++;
        }
        return new Span(prefix, ByteString.copyFrom(end));
    }

    private static boolean isBelow(ByteString key, ByteString other) {
        return KeyspaceMessages.KEY_ORDER.compare(key, other) < 0;
    }

    private boolean endsAbove(ByteString key) {
        return end.isEmpty() || isBelow(key, end);
    }

    private boolean reachesEndOf(Span other) {
        return end.isEmpty() || (!other.end.isEmpty() && !isBelow(end, other.end));
    }

    public boolean isEmpty() {
        return !endsAbove(start);
    }

    public boolean isOneKey() {
        return end.size() == start.size() + 1 && end.byteAt(start.size()) == 0 && end.startsWith(start);
    }

    public boolean contains(ByteString key) {
        return !isBelow(key, start) && endsAbove(key);
    }

    public boolean covers(Span other) {
        return !isBelow(other.start, start) && reachesEndOf(other);
    }

    public boolean overlaps(Span other) {
        return !intersection(other).isEmpty();
    }

    public Span intersection(Span other) {
        return new Span(isBelow(start, other.start) ? other.start : start, reachesEndOf(other) ? other.end : end);
    }

    /**
     * The keys that a scan in this direction has yet to visit at a position, which is the {@code next_start} of a page.
     */
    public Span rest(ByteString position, boolean reverse) {
        return reverse ? new Span(start, position) : new Span(position, end);
    }

    /** The keys that a scan in this direction has passed once it has returned this one. */
    public Span through(ByteString key, boolean reverse) {
        return reverse ? new Span(key, end) : new Span(start, ofKey(key).end);
    }

    /** The longest prefix that all its keys have. */
    ByteString commonPrefix() {
        int length = 0;
        for (int step = Integer.highestOneBit(start.size()); step > 0; step /= 2) {
            if (length + step <= start.size()
                    && ofPrefix(start.substring(0, length + step)).covers(this)) {
                length += step;
            }
        }
        return start.substring(0, length);
    }

    /**
     * Prefixes that together have all its keys: one for each byte that can follow the common prefix, or else that
     * prefix itself. They fit one snapshot, and are together no longer than a key, because its id contains them.
     */
    public List<ByteString> coveringPrefixes() {
        ByteString common = commonPrefix();
        List<ByteString> longer = List.of();
        if (!isEmpty() && common.size() < start.size()) {
            int first = Byte.toUnsignedInt(start.byteAt(common.size()));
            longer = IntStream.rangeClosed(first, Math.min(0xff, first + Limits.MAX_SPANS))
                    .mapToObj(next -> common.concat(ByteString.copyFrom(new byte[] {(byte) next})))
                    .takeWhile(this::endsAbove)
                    .toList();
        }
        return longer.isEmpty()
                        || longer.size() > Math.min(Limits.MAX_SPANS, Limits.MAX_KEY_BYTES / (common.size() + 1))
                ? List.of(common.substring(0, Math.min(common.size(), Limits.MAX_KEY_BYTES)))
                : longer;
    }

    /**
     * The tokens that its keys can have: a single one if all begin with the same whole hash tag, and otherwise the full
     * circle. Equal tags in both bounds are not enough, because <code>b</code> lies between <code>a{x}</code> and
     * <code>c{x}</code>.
     */
    public TokenRange tokens() {
        byte[] first = start.toByteArray();
        int tagged = KeyHash.taggedLength(first);
        return isOneKey() || (tagged > 0 && ofPrefix(start.substring(0, tagged)).covers(this))
                ? TokenRange.of(KeyHash.token(first))
                : TokenRange.fullCircle();
    }

    /** Whether it lies on one shard, however the shards split. */
    public boolean hasOneToken() {
        return !tokens().isFullCircle();
    }

    /** The shards of a complete map that can hold its keys. */
    public List<ShardRecord> shardsIn(ShardMap map) {
        TokenRange tokens = tokens();
        return tokens.isFullCircle()
                ? map.shards()
                : List.of(Objects.requireNonNull(map.shardFor(tokens.endInclusive())));
    }

    /** Its tokens on one of {@link #shardsIn}. */
    public TokenRange tokensOn(ShardRecord shard) {
        return hasOneToken() ? tokens() : shard.range();
    }

    public BulkDelete.Range.Builder toDeletionRange() {
        return BulkDelete.Range.newBuilder().setStart(start).setEnd(end);
    }

    public ShardSpan toMessage(TokenRange tokens) {
        return ShardSpan.newBuilder()
                .setStart(start)
                .setEnd(end)
                .setTokens(ShardMapMessages.toMessage(tokens))
                .build();
    }
}
