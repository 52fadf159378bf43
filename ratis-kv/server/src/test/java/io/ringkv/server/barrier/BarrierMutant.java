package io.ringkv.server.barrier;

import io.ringkv.server.proto.ConfirmTermsReply;
import io.ringkv.server.proto.ConfirmTermsRequest;
import io.ringkv.server.replica.ShardReplica;

/**
 * Wraps what one model server's barrier sees; by default it changes nothing. Bugs are injected around the barrier, so
 * that the code under test needs no switches for them.
 */
class BarrierMutant {
    /** The replica of one opening, as the barrier sees it. */
    ShardReplica replica(BarrierOnlyReplica real, ModelRaft raft) {
        return real;
    }

    /** How the barrier asks others. */
    PeerConfirmations peers(PeerConfirmations real) {
        return real;
    }

    /** What this server answers others. */
    ConfirmTermsReply answer(ConfirmTermsRequest request, ConfirmTermsReply real, ModelRaft raft) {
        return real;
    }

    /** What its readers ask. */
    ReadBarrier barrier(TermBarrier real) {
        return real;
    }
}
