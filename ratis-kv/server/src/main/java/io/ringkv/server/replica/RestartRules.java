package io.ringkv.server.replica;

import io.ringkv.server.replica.ledger.Ledger;
import io.ringkv.server.replica.ledger.LedgerEntry;

/**
 * Decides at server startup what happens to a replica, based on the ledger and the disk. Pure.
 *
 * <p>The rules prevent a member that has lost its term, vote or log from acting as a voter, which could elect a leader
 * or commit an entry without a real majority.
 */
final class RestartRules {
    /** What was found in a group's directory. */
    enum Found {
        /** There is none. */
        NOTHING,
        /** There is one, without term and vote, or with damaged ones: Ratis would format it silently. */
        NO_TERM_AND_VOTE,
        /** There is one with term and vote. */
        COMPLETE
    }

    /** What is done. */
    enum Action {
        /** Open the group. */
        OPEN,
        /** Raise its term first, as votes may have been lost in a power failure, then open it. */
        RAISE_TERM_AND_OPEN,
        /** Write LOST into the ledger, then quarantine the directory. */
        LOSE,
        /** Delete the directory: nothing was ever acknowledged from it, or it was to be deleted anyway. */
        DISCARD,
        /** Quarantine the directory: it belongs to no member. */
        QUARANTINE,
        /** Nothing is there, and nothing should be. */
        NOTHING
    }

    private RestartRules() {}

    /**
     * Decides.
     *
     * @param hadUncleanShutdown see {@link Ledger#hadUncleanShutdown}
     */
    static Action decide(LedgerEntry.State state, Found found, boolean hadUncleanShutdown) {
        return switch (state) {
            case PREPARED -> found == Found.NOTHING ? Action.NOTHING : Action.DISCARD;
            case REMOVED -> found == Found.NOTHING ? Action.NOTHING : Action.DISCARD;
            case LOST -> orphan(found);
            // It may already be a voter. If votes may have been lost it cannot continue: its term would have to be
            // raised above that of the leader that is adding it, and then it could never be added (see RaftMetaFile).
            case JOINING -> found == Found.COMPLETE && !hadUncleanShutdown ? Action.OPEN : Action.LOSE;
            case MEMBER -> {
                if (found != Found.COMPLETE) {
                    yield Action.LOSE;
                }
                yield hadUncleanShutdown ? Action.RAISE_TERM_AND_OPEN : Action.OPEN;
            }
        };
    }

    /** Decides about a directory that the ledger does not know. */
    static Action orphan(Found found) {
        return found == Found.NOTHING ? Action.NOTHING : Action.QUARANTINE;
    }

    /** The human-readable reason why a replica found in this state is lost. */
    static String reason(Found found) {
        return switch (found) {
            case NOTHING -> "its directory is missing";
            case NO_TERM_AND_VOTE -> "its directory holds no readable term and vote";
            case COMPLETE -> "its host had an unclean shutdown while it was joining";
        };
    }
}
