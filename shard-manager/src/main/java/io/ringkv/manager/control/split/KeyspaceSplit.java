package io.ringkv.manager.control.split;

import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.manager.operation.Split;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ReplicaReport;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A split that separates a busy or large keyspace from the other keyspaces of its shard. It takes at most two. Or one
 * that halves a crowded shard.
 */
record KeyspaceSplit(Token token, String reason) {
    /** A keyspace is large while it can still be copied within seconds, because the second split has to copy it. */
    private static final long LARGE_BYTES = 256L << 20;

    /**
     * Each backup writes the descriptions of all keyspaces of a shard in one log entry, and each manifest repeats them.
     */
    private static final int CROWDED_KEYSPACES = 2_000;

    /** Returns the split of a shard with too many keyspaces, whose tokens are spread evenly; null if it has fewer. */
    static @Nullable KeyspaceSplit ofCrowded(TokenRange range, ReplicaReport report) {
        int count = report.getKeyspacesCount() + report.getUnlistedKeyspaces();
        return count <= CROWDED_KEYSPACES || report.hasSplit()
                ? null
                : new KeyspaceSplit(
                        Split.middleOf(range),
                        "split-crowded: the shard has " + count + " keyspaces, more than " + CROWDED_KEYSPACES);
    }

    /**
     * Returns the next split of a shard; null if it needs none.
     *
     * @param load null unless the shard has been busy for long
     */
    static @Nullable KeyspaceSplit of(
            TokenRange range, List<KeyspaceRecord> reported, BusyShards.@Nullable Load load, long splitBytes) {
        if (reported.size() < 2) {
            return null;
        }
        List<KeyspaceRecord> keyspaces =
                reported.stream().filter(each -> range.contains(tokenOf(each))).toList();
        for (KeyspaceRecord keyspace : keyspaces) {
            // The token that has most of the requests is also their median.
            if (load != null
                    && load.isHot()
                    && load.sample().getMedianToken() == tokenOf(keyspace).bits()) {
                return around(
                        keyspace,
                        range,
                        keyspaces,
                        "gets " + load.sample().getHotPercent() + "% of " + load.perSecond() + " requests/s");
            }
        }
        return keyspaces.stream()
                .filter(each -> each.getState() == KeyspaceRecord.State.OPEN)
                .max(Comparator.comparingLong(KeyspaceRecord::getDataBytes))
                .filter(largest -> largest.getDataBytes() > Math.min(LARGE_BYTES, splitBytes))
                .map(largest ->
                        around(largest, range, keyspaces, "holds " + SplitCheck.mebibytes(largest.getDataBytes())))
                .orElse(null);
    }

    /** The lower half is the one that moves, so the keyspaces below go first. */
    private static @Nullable KeyspaceSplit around(
            KeyspaceRecord keyspace, TokenRange range, List<KeyspaceRecord> all, String cause) {
        Token token = tokenOf(keyspace);
        List<Token> others = all.stream()
                .map(KeyspaceSplit::tokenOf)
                .filter(other -> !other.equals(token))
                .toList();
        boolean hasLower = others.stream().anyMatch(new TokenRange(range.startExclusive(), token)::contains);
        return others.isEmpty()
                ? null
                : new KeyspaceSplit(
                        hasLower ? new Token(token.bits() - 1) : token,
                        "split-keyspace: the keyspace " + keyspace.getName() + " " + cause);
    }

    private static Token tokenOf(KeyspaceRecord keyspace) {
        return KeyspaceMessages.tokenOf(keyspace.getName());
    }
}
