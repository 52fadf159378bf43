package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.IdMessages;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The position of a watch. It names no server or shard, so it stays valid while the cluster changes. The text form is
 * safe in file names and URLs. Immutable.
 *
 * @param cluster the cluster that it belongs to
 * @param revisions for each token range, the revision up to which all changes were delivered
 */
public record WatchCursor(ClusterId cluster, Map<TokenRange, Long> revisions) {
    private static final String PREFIX = "rkw1_";
    private static final int CLUSTER_BYTES = 16;
    private static final int RANGE_BYTES = 24;

    /** Copies the map, ordered by token. */
    public WatchCursor {
        Map<TokenRange, Long> sorted =
                new TreeMap<>(Comparator.comparing(TokenRange::endInclusive).thenComparing(TokenRange::startExclusive));
        sorted.putAll(revisions);
        revisions = Collections.unmodifiableMap(sorted);
    }

    /** The position after a revision of one key's shard, for a watch of that key. */
    public static WatchCursor after(ClusterId cluster, Bytes key, long revision) {
        return new WatchCursor(cluster, Map.of(Operations.rangeOf(key), revision));
    }

    /**
     * Parses the text form.
     *
     * @throws RingKvException CURSOR_INVALID
     */
    public static WatchCursor parse(String text) {
        String stripped = text.strip();
        try {
            ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder()
                    .decode(stripped.startsWith(PREFIX) ? stripped.substring(PREFIX.length()) : ""));
            if (in.remaining() <= CLUSTER_BYTES || (in.remaining() - CLUSTER_BYTES) % RANGE_BYTES != 0) {
                throw new IllegalArgumentException("it is incomplete, or does not begin with " + PREFIX);
            }
            ClusterId cluster = new ClusterId(new UUID(in.getLong(), in.getLong()));
            Map<TokenRange, Long> revisions = new HashMap<>();
            while (in.hasRemaining()) {
                revisions.put(new TokenRange(new Token(in.getLong()), new Token(in.getLong())), in.getLong());
            }
            return new WatchCursor(cluster, revisions);
        } catch (IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.CURSOR_INVALID, "The watch cursor is malformed: " + e.getMessage());
        }
    }

    /** The ranges that a watch continues with. They must cover its keys exactly once. */
    Map<TokenRange, Long> rangesFor(WatchRequest request, ClusterId expected) {
        if (!cluster.equals(expected)) {
            throw new RingKvException(
                    ErrorCode.CURSOR_INVALID,
                    "The watch cursor belongs to cluster " + cluster + ", but this is cluster " + expected);
        }
        List<TokenRange> ranges = List.copyOf(revisions.keySet());
        boolean covers = ranges.equals(List.of(request.filter().span().tokens()))
                || (request.isPrefix()
                        && !ranges.isEmpty()
                        && IntStream.range(0, ranges.size())
                                .allMatch(i -> ranges.get(i)
                                        .endInclusive()
                                        .equals(ranges.get((i + 1) % ranges.size())
                                                .startExclusive())));
        if (!covers || revisions.values().stream().anyMatch(revision -> revision < 0)) {
            throw new RingKvException(
                    ErrorCode.CURSOR_INVALID, "The watch cursor is incomplete, or belongs to a watch of other keys");
        }
        return revisions;
    }

    @Override
    public String toString() {
        ByteBuffer out = ByteBuffer.allocate(CLUSTER_BYTES + RANGE_BYTES * revisions.size());
        out.put(IdMessages.toBytes(cluster).toByteArray());
        revisions.forEach(
                (range, revision) -> out.putLong(range.startExclusive().bits())
                        .putLong(range.endInclusive().bits())
                        .putLong(revision));
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(out.array());
    }
}
