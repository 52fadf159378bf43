package io.ringkv.raft.division;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.ProposalException;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.node.RaftNodes;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LeaderTransferIT {
    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("transfer")));

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    /**
     * Guards against this failure: a leader that wanted to hand over to one it cannot reach goes on leading, and takes
     * no writes any more.
     */
    @Test
    void stepsDownWhenRatisLeavesATransferPending() throws Exception {
        nodes.startThree(group);
        RaftDivision leader = nodes.awaitLeader(group);
        long other = nodes.idOf(leader) % 3 + 1;
        leaveTransferPending(leader, other);
        assertThatThrownBy(() -> get(leader.propose(bytes("refused"))))
                .cause()
                .isInstanceOfSatisfying(
                        ProposalException.class,
                        refused -> assertThat(refused.reason()).isEqualTo(ProposalException.Reason.STEPPING_DOWN));

        assertThatThrownBy(() -> get(leader.transferLeadership(other, 1_000)))
                .hasMessageContaining("Failed to transfer leadership");

        await(
                "writes to be taken again",
                () -> nodes.awaitLeader(group)
                        .propose(bytes("a"))
                        .handle((done, failure) -> failure == null)
                        .join());
    }

    /**
     * Guards against this failure: the caller tries the next successor while it holds the division's monitor, and waits
     * forever for a thread of Ratis that needs that monitor.
     */
    @Test
    void reportsTheEndOfATransferOutsideTheMonitorOfTheDivision() throws Exception {
        nodes.startThree(group);
        RaftDivision leader = nodes.awaitLeader(group);
        get(leader.propose(bytes("a")));

        boolean holdsMonitor = get(leader.transferLeadership(nodes.idOf(leader) % 3 + 1, 10_000)
                .handle((done, failure) -> Thread.holdsLock(leader.ratis())));

        assertThat(holdsMonitor).isFalse();
    }

    /**
     * Does what Ratis does when the call to the successor fails at once, which it seldom does; it has no hook for that.
     */
    private static void leaveTransferPending(RaftDivision leader, long successor) throws ReflectiveOperationException {
        TransferLeadershipRequest request = new TransferLeadershipRequest(
                ClientId.randomId(),
                leader.ratis().getId(),
                RaftIds.group(leader.group()),
                1,
                RaftIds.peer(successor),
                1_000);
        Field field = leader.ratis().getClass().getDeclaredField("transferLeadership");
        field.setAccessible(true);
        Object transfer = field.get(leader.ratis());
        Class<?> contextType = Class.forName(transfer.getClass().getName() + "$Context");
        Constructor<?> newContext = contextType.getDeclaredConstructors()[0];
        newContext.setAccessible(true);
        Supplier<@Nullable Object> noAppender = () -> null;
        Method start = transfer.getClass().getDeclaredMethod("start", contextType);
        start.setAccessible(true);
        start.invoke(transfer, newContext.newInstance(request, noAppender));
    }
}
