package io.ringkv.manager.state.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.event.ClusterCreated;
import java.util.Objects;

/**
 * The cluster shall come into being. Proposed by every member that becomes ready to lead a log without a cluster; the first
 * one counts, and as all members hold the same founding, it does not matter which.
 *
 * @param founding how
 */
public record CreateCluster(BootstrapRecord founding) implements ClusterCommand {

    /** May not be null. */
    public CreateCluster {
        Objects.requireNonNull(founding, "founding");
    }

    @Override
    public Decision decide(ClusterState state) {
        BootstrapRecord existing = state.founding();
        if (existing == null) {
            return Decision.of(new ClusterCreated(founding));
        }
        if (existing.cluster().equals(founding.cluster())) {
            return Decision.nothing();
        }
        return Decision.refuse(
                ErrorCode.ALREADY_BOOTSTRAPPED,
                "The log holds cluster " + existing.cluster() + "; " + founding.cluster() + " cannot be created in it");
    }

    @Override
    public boolean isLeadersDecision() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.create(this);
    }
}
