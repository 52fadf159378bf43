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
 * What an operator does with a member whose data is lost: removes it for ever if it is a server, and starts it with nothing. A
 * manager stands by then, and takes the place of the one that it was.
 */
final class Rejoin {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final ProcessCluster cluster;
    private final Members members;
    private final BooleanSupplier ended;
    /** Of these nobody knows any more, but they have not started yet: what is tried again begins there. */
    private final Set<String> removed = new HashSet<>();

    Rejoin(ProcessCluster cluster, Members members, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.ended = ended;
    }

    /** The member may run, refused by the others; its data is gone. */
    void perform(String member) throws IOException, InterruptedException {
        if (members.managers().contains(member)) {
            cluster.command(List.of("start", member));
            members.await(members::haveAllManagers, PATIENCE, ended);
        } else {
            performOnServer(member);
        }
    }

    private void performOnServer(String server) throws IOException, InterruptedException {
        ChangeRequest removal = ChangeRequest.newBuilder()
                .setRemoveServer(RemoveServer.newBuilder().setServer(server).setForce(true))
                .build();
        // Refused until it counts as DOWN, and each of its shards has a healthy majority elsewhere.
        if (!removed.contains(server) && !members.await(() -> members.tryChange(removal), PATIENCE, () -> false)) {
            throw new IOException(
                    server + " has lost its data and could not be removed within " + PATIENCE.toSeconds() + " s");
        }
        removed.add(server);
        cluster.command(List.of("start", server));
        removed.remove(server);
        awaitWhole();
    }

    /** What comes next must not meet a second server while the first one still lacks something. */
    boolean awaitWhole() throws IOException, InterruptedException {
        return members.awaitWhole(PATIENCE, ended);
    }

    /**
     * Whether a member's data may be destroyed now: no promise covers more than a minority. A fault before, whatever it was, may
     * have cost another one its replica, which shows only after that has started again.
     */
    boolean mayDestroy(String member) throws IOException, InterruptedException {
        boolean may = members.await(() -> members.problem() == null && members.haveAllManagers(), PATIENCE, ended);
        if (!may) {
            cluster.note(member + " keeps its data, as another member lacks something");
        }
        return may;
    }
}
