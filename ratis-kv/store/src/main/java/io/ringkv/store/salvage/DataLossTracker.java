package io.ringkv.store.salvage;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows a loss through the log that is replayed after a {@link StoreSalvage}. An operation that reads a lost record
 * may end differently than it did for its client, so all that it may write counts as lost too. It may also take a
 * revision more or less, so from then on the same holds for an operation that names a later revision. Pure, and not
 * thread-safe.
 *
 * <p>Invariant: a user's key outside of the {@linkplain #report reported} ranges has the value that it would have
 * without the loss, unless it is attached to a lease, all of which a recovery ends.
 */
public final class DataLossTracker {
    /**
     * The refusals that can follow from other revisions alone, because the ids of sessions and of prepared parts derive
     * from them.
     */
    private static final List<ErrorCode> DOUBTFUL_REFUSALS =
            List.of(ErrorCode.SESSION_EXPIRED, ErrorCode.LOCKED, ErrorCode.OVERLOADED);

    private final KeyRangeSet doubtful = new KeyRangeSet();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Scope shard = new Scope();
    private final Map<Token, Scope> keyspaces = new TreeMap<>(Comparator.comparingLong(Token::bits));
    private boolean hasLoss;
    private boolean sessionIdsAreRevisions;

    /** The shard or a keyspace, each of which counts its own revisions. */
    private static final class Scope {
        String name = "";

        /** The revisions up to this one are those that clients have seen. */
        long certainRevision;

        boolean revisionsDiffer;
        boolean doubtsAllWrites;

        void reach(long revision) {
            certainRevision = revisionsDiffer ? certainRevision : Math.max(certainRevision, revision);
        }
    }

    void begin(KeyRangeSet lost, ShardMeta meta) {
        hasLoss = true;
        sessionIdsAreRevisions = !Feature.CLIENT_BOUND_SESSIONS.isActive(meta.level());
        lost.list().forEach(doubtful::add);
        shard.reach(meta.revision());
    }

    void add(KeyRange range) {
        doubtful.add(range);
    }

    void addKeyspace(Token token, String name, long revision) {
        scopeOf(token).name = name;
        scopeOf(token).reach(revision);
    }

    private Scope scopeOf(Token keyspace) {
        return keyspaces.computeIfAbsent(keyspace, token -> new Scope());
    }

    /** Adds a loss that is not one of keys to the report. */
    void note(String what) {
        notes.add(what);
    }

    void noteTransactions() {
        note("outcomes of any unfinished transactions (their writes on other shards may be missing)");
    }

    void doubtRevisions() {
        shard.revisionsDiffer = true;
    }

    void doubtAllWrites() {
        shard.revisionsDiffer = true;
        shard.doubtsAllWrites = true;
    }

    void doubtAllWrites(Token keyspace) {
        scopeOf(keyspace).doubtsAllWrites = true;
    }

    /** Takes the next entry, after it has been applied. Does nothing while no record is lost. */
    public void follow(byte[] entry, @Nullable EntryOutcome applied) {
        if (!hasLoss || applied == null) {
            return;
        }
        OperationCursor operation;
        try {
            operation = LogEntry.parse(entry).operations();
        } catch (EntryFormatException e) {
            throw new IllegalArgumentException("The entry cannot have been applied.", e);
        }
        while (operation.next()) {
            OperationOutcome outcome = applied.operations().get(operation.index());
            if (shard.revisionsDiffer && decidesOtherWrites(operation, outcome)) {
                doubtAllWrites();
            }
            Footprint.of(operation).forEach(footprint -> follow(footprint, outcome));
        }
        shard.reach(applied.revision());
    }

    /** A hold, which is named by its revision, pauses all writes or splits the shard. RESOLVE forbids a write. */
    private boolean decidesOtherWrites(OperationCursor operation, OperationOutcome outcome) {
        return switch (operation.type()) {
            case HOLD, CUT, SPLIT_BEGIN -> true;
            case RESOLVE -> outcome.code() == ErrorCode.SESSION_EXPIRED;
            default -> sessionIdsAreRevisions && (operation.opening() || operation.type() == Opcode.OPEN);
        };
    }

    private void follow(Footprint footprint, OperationOutcome outcome) {
        KeyspaceRanges keyspace = footprint.keyspace;
        Scope scope = keyspace == null ? shard : scopeOf(keyspace.token());
        scope.name = scope.name.isEmpty() ? footprint.keyspaceName : scope.name;
        boolean isDoubtful = isDoubtful(footprint, scope, outcome);
        if (isDoubtful) {
            footprint.writes.forEach(doubtful::add);
            scope.doubtsAllWrites |= footprint.endsLease;
            if (footprint.hasParts) {
                noteTransactions();
            }
        }
        // The end of a lease takes a revision only if a key is attached to it.
        if (isDoubtful || (keyspace != null && footprint.endsLease && doubtful.intersects(keyspace.userKeys()))) {
            scope.revisionsDiffer = true;
            doubtRevisions();
        }
        if (!footprint.keyspaceName.isEmpty() && outcome.code() == ErrorCode.OK) {
            scope.reach(outcome.number());
        }
    }

    private boolean isDoubtful(Footprint footprint, Scope scope, OperationOutcome outcome) {
        boolean mayMeetOtherLocks = shard.revisionsDiffer
                && footprint.keyspace == null
                && footprint.writes.stream().anyMatch(doubtful::intersects);
        return shard.doubtsAllWrites
                || scope.doubtsAllWrites
                || mayMeetOtherLocks
                || footprint.reads.stream().anyMatch(doubtful::intersects)
                || (scope.revisionsDiffer && footprint.revision > scope.certainRevision)
                || (shard.revisionsDiffer && DOUBTFUL_REFUSALS.contains(outcome.code()));
    }

    /** All that may be missing or wrong, as phrases in printable ASCII; empty if no record was lost. */
    public List<String> report() {
        List<String> lines = new ArrayList<>();
        doubtful.within(KeyRange.USER_KEYS).forEach(range -> lines.add("keys " + range.describe()));
        keyspaces.forEach((token, scope) -> {
            for (KeyRange range : doubtful.within(new KeyspaceRanges(token).userKeys())) {
                lines.add("keys "
                        + new KeyRange(KeyspaceKeys.inner(range.from()), KeyspaceKeys.inner(range.end())).describe()
                        + (KeyspaceMessages.isName(scope.name)
                                ? " in keyspace " + scope.name
                                : " in the keyspace with the token " + token));
            }
        });
        lines.addAll(notes);
        return hasLoss && lines.isEmpty() ? List.of("records of history, leases or indexes (no current key)") : lines;
    }
}
