package io.ringkv.raft.workaround;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.node.RaftNodes;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class FormerTermsIT {
    private final GroupId group = new GroupId(new UUID(4, 6));

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    @Test
    void electionsLeaveNothingBehind() throws Exception {
        nodes.startThree(group);
        long unusedTerm = 1_000_000;
        TermIndex cached = TermIndex.valueOf(unusedTerm, 1);
        assertThat(FormerTerms.POSITIONS.containsKey(unusedTerm)).isTrue();

        for (int election = 0; election < 5; election++) {
            RaftDivision leader = nodes.awaitLeader(group);
            get(leader.transferLeadership(nodes.idOf(leader) % 3 + 1, 10_000));
            String value = "term " + election;
            nodes.write(group, value);
            for (long id : new long[] {1, 2, 3}) {
                await(value, () -> nodes.valuesOn(id, group).contains(value));
            }
        }

        for (long id = 1; id <= 3; id++) {
            FormerTerms terms = new FormerTerms(nodes.division(id, group).ratis());
            await("the last two configurations", () -> terms.configurationCount() == 2);
        }
        assertThat(FormerTerms.POSITIONS.containsKey(unusedTerm)).isFalse();
        assertThat(TermIndex.valueOf(unusedTerm, 1)).isEqualTo(cached).hasSameHashCodeAs(cached);
    }
}
