package io.ringkv.raft;

import static io.ringkv.raft.RaftNodes.await;
import static io.ringkv.raft.RaftNodes.bytes;
import static io.ringkv.raft.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CandidacyIT {
    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("candidacy")));

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    /**
     * The fears: a member that has a long log to apply is elected, and the group waits for it; or it is kept from that, and never
     * stands although nobody else can lead.
     */
    @Test
    void standsOnlyWhenItHasReplayedItsLog() throws IOException {
        // The first leader has to stay, also on a busy machine.
        nodes.tuning = settings -> settings.withElectionTimeoutMillis(1_500, 2_000);
        nodes.startThree(group);
        long first = nodes.idOf(nodes.awaitLeader(group));
        long replaying = first % 3 + 1;
        RaftDivision member = nodes.division(replaying, group);
        get(nodes.division(replaying % 3 + 1, group).neverStandAgain());
        CountDownLatch replay = new CountDownLatch(1);
        ListMachine.of(member).replaying = replay;
        try {
            writeMany(nodes.division(first, group));
            nodes.write(group, "last");
            long committed = nodes.division(first, group).state().commitIndex();
            await("a member that has all", () -> member.state().commitIndex() >= committed);
            await("a member that knows of its replay", () -> !member.candidacy().mayStand());
            long term = member.state().term();

            get(nodes.node(first).close(group, false));

            await("its turn to pass", () -> {
                assertThat(member.state().term()).as("term while it replays").isEqualTo(term);
                return member.candidacy().hasMissedItsTurn();
            });
        } finally {
            replay.countDown();
        }

        assertThat(nodes.idOf(nodes.awaitLeader(group))).isEqualTo(replaying);
        assertThat(nodes.valuesOn(replaying, group)).endsWith("last");
    }

    private static void writeMany(RaftDivision leader) {
        get(CompletableFuture.allOf(LongStream.range(0, Candidacy.MOST_UNAPPLIED + 100)
                .mapToObj(number -> leader.propose(bytes("v" + number)))
                .toArray(CompletableFuture[]::new)));
    }
}
