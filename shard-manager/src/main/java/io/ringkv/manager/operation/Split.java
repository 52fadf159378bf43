package io.ringkv.manager.operation;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardRecord;

/**
 * Where a shard is split, and the identity of the new shard.
 *
 * @param token the last token of the lower half, which the child gets
 */
public record Split(Token token, ShardId child, GroupId group) {
    /** The replica epoch of a child's first voters. At epoch 1 the manager would have them create an empty shard. */
    public static final long CHILD_EPOCH = 2;

    /** The token that halves a range. */
    public static Token middleOf(TokenRange range) {
        return new Token(
                range.startExclusive().bits() + range.size().shiftRight(1).longValue());
    }

    /** Whether neither half would be empty. */
    public static boolean divides(Token token, TokenRange range) {
        return range.contains(token) && !token.equals(range.endInclusive());
    }

    /** The parent's record after the split. */
    public ShardRecord upperHalf(ShardRecord parent) {
        return new ShardRecord(
                parent.id(),
                parent.group(),
                parent.incarnation(),
                new TokenRange(token, parent.range().endInclusive()),
                parent.rangeEpoch() + 1,
                parent.replicaEpoch(),
                parent.replicas(),
                null);
    }

    /** The child's first record. */
    public ShardRecord lowerHalf(ShardRecord parent) {
        return new ShardRecord(
                child,
                group,
                1,
                new TokenRange(parent.range().startExclusive(), token),
                parent.rangeEpoch() + 1,
                CHILD_EPOCH,
                parent.replicas(),
                null);
    }

    /**
     * Whether one shard was split off the other, and neither has been split since. A child is numbered above all shards
     * that exist, so only a shard's own child can precede it on the ring with a higher number and the same range epoch.
     */
    public static boolean isChild(ShardRecord child, ShardRecord parent) {
        return parent.rangeEpoch() > 1
                && child.rangeEpoch() == parent.rangeEpoch()
                && child.id().compareTo(parent.id()) > 0
                && child.range().endInclusive().equals(parent.range().startExclusive());
    }
}
