package io.ringkv.lab.nemesis;

import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.RemoveServer;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Brings back a member that has lost its data, as an operator would. A server is permanently removed and then started
 * empty. A manager is started empty, joins as a standby, and replaces its former identity.
 */
final class Rejoin {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final ProcessCluster cluster;
    private final Members members;
    private final BooleanSupplier ended;
    /** Servers that were removed but not restarted yet; a retry continues from there. */
    private final Set<String> removed = new HashSet<>();

    Rejoin(ProcessCluster cluster, Members members, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.ended = ended;
    }

    /** Whether the members are nodes, which replace their former identities by themselves. */
    boolean isAutomatic() {
        return members.areNodes();
    }

    /** The member may run, refused by the others; its data is gone. */
    void perform(String member) throws IOException, InterruptedException {
        if (isAutomatic()) {
            cluster.command(List.of("start", member));
            members.await(() -> members.problem() == null && members.haveAllManagers(), TIMEOUT, ended);
        } else if (members.managers().contains(member)) {
            cluster.command(List.of("start", member));
            members.await(members::haveAllManagers, TIMEOUT, ended);
        } else {
            performOnServer(member);
        }
    }

    private void performOnServer(String server) throws IOException, InterruptedException {
        ChangeRequest removal = ChangeRequest.newBuilder()
                .setRemoveServer(RemoveServer.newBuilder().setServer(server).setForce(true))
                .build();
        // Refused until it counts as DOWN, and each of its shards has a healthy majority elsewhere.
        if (!removed.contains(server) && !members.await(() -> members.tryChange(removal), TIMEOUT, () -> false)) {
            throw new IOException(
                    server + " has lost its data and could not be removed within " + TIMEOUT.toSeconds() + " s");
        }
        removed.add(server);
        // A process that was refused before the removal may still be exiting, and would count as started.
        cluster.tryCommand(List.of("kill", server));
        cluster.command(List.of("start", server));
        removed.remove(server);
        awaitHealthy();
    }

    /** The next fault must not hit a second server while the first one is still missing replicas. */
    boolean awaitHealthy() throws IOException, InterruptedException {
        return members.awaitHealthy(TIMEOUT, ended);
    }

    /**
     * Whether a member's data may be destroyed now; the guarantees cover only the loss of a minority. An earlier fault
     * may have cost another member its replica, which shows only after that member has restarted.
     */
    boolean mayDestroy(String member) throws IOException, InterruptedException {
        boolean may = members.await(() -> members.problem() == null && members.haveAllManagers(), TIMEOUT, ended);
        if (!may) {
            cluster.note(member + " keeps its data, because another member is not healthy");
        }
        return may;
    }
}
