package io.ringkv.manager.control;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import org.jspecify.annotations.Nullable;

/** Checks that a request is addressed to this manager's cluster. Stateless. */
public final class ClusterIdCheck {

    private ClusterIdCheck() {}

    /** The refusal of a manager whose state is empty, which it also is for a moment after every restart. */
    public static RingKvException noState() {
        return RingKvException.builder(ErrorCode.NOT_BOOTSTRAPPED)
                .sentence("This manager has no state yet")
                .reason("It waits for a leader of its group, or for its cluster to be created")
                .advice("Try again; run ringkv status if the error persists")
                .build();
    }

    /**
     * Checks the cluster id of a request.
     *
     * @param claimed the cluster that it names, null if it names none
     * @param claimant introduces the claimed id in the message, such as "the server belongs to"
     * @throws RingKvException with {@link ErrorCode#NOT_BOOTSTRAPPED} before the cluster exists, with
     *     {@link ErrorCode#WRONG_CLUSTER} if another one is named
     */
    public static void check(ClusterState state, @Nullable ClusterId claimed, String claimant) {
        BootstrapRecord bootstrapRecord = state.bootstrapRecord();
        if (bootstrapRecord == null) {
            throw noState();
        }
        if (claimed != null && !claimed.equals(bootstrapRecord.cluster())) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER,
                    "This manager belongs to cluster " + bootstrapRecord.cluster() + "; " + claimant + " " + claimed);
        }
    }
}
