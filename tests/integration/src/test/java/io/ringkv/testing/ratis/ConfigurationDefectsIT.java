package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.awaitResult;
import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member on bare Ratis 3.3.1 uses a configuration other than the latest one of its group. */
class ConfigurationDefectsIT {
    private static final LogEntryProto FIRST = configuration(1, 0, "abc");
    private static final LogEntryProto WRITE = entry(1, 1, "write");

    private static ScriptedMembers members;

    @BeforeAll
    static void prepare(@TempDir Path directory) {
        members = new ScriptedMembers(directory);
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    @Test
    @RatisDefect(item = 10, workaround = "the removal of the configuration from late chunks in RaftRpcInterceptor")
    void rejectedSnapshotChunkRestoresFormerVoters() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("c", 2).replicate(null, FIRST, WRITE, configuration(2, 2, "abcd"));
        assertThat(b.voters()).isEqualTo("abcd");

        InstallSnapshotReplyProto reply = b.protocol()
                .installSnapshot(InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(b.peer("a", 1).header())
                        .setLeaderTerm(1)
                        .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                                .setTermIndex(TermIndex.valueOf(WRITE).toProto()))
                        .setLastRaftConfigurationLogEntryProto(FIRST)
                        .build());

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(b.voters()).isEqualTo("abc");
    }

    @Test
    @RatisDefect(
            item = 19,
            workaround =
                    "the configuration index of a joining replica in ElectionControl, ReplicaOpener and LedgerUpdater")
    void recreatedReplicaVotesUnderAConfigurationOfItsPredecessor() throws Exception {
        // b was removed in term 2. The leader is adding it again, and has sent only the start of the log.
        ScriptedMember b = members.create("");
        awaitResult(b.send(b.peer("c", 2).request(null, FIRST, WRITE).setInitializing(true)));

        ScriptedMember restarted = members.open(members.copyFiles(b));

        // a has been down since term 1. With this vote it has a majority of the former voters.
        assertThat(restarted.voters()).isEqualTo("abc");
        assertThat(restarted.peer("a", 3).getsVote(WRITE)).isTrue();
    }

    @Test
    @RatisDefect(item = 31, workaround = "MemberAddresses")
    void changeOfAnAddressSucceedsAndChangesNothing() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        b.succeed(a, "a");
        List<RaftPeer> voters = new ArrayList<>(ScriptedMember.peers("ab"));
        voters.add(
                RaftPeer.newBuilder().setId("c").setAddress("moved.invalid:1").build());

        assertThat(awaitResult(b.changeVoters(voters)).isSuccess()).isTrue();

        assertThat(b.division().getRaftConf().getPeer(RaftPeerId.valueOf("c")).getAddress())
                .isEqualTo("c.invalid:1");
    }

    @Test
    @RatisDefect(item = 53, workaround = "RepeatedAppend")
    void lateAppendErasesALaterConfiguration() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        LogEntryProto change = configuration(1, 2, "abcd");
        a.replicate(null, FIRST, WRITE, change);
        assertThat(b.voters()).isEqualTo("abcd");

        a.replicate(FIRST, WRITE);

        assertThat(b.log().get(2)).isEqualTo(change);
        assertThat(b.voters()).isEqualTo("abc");
    }

    @Test
    @RatisDefect(item = 66, workaround = "TruncatedConfigurations")
    void appendThatTruncatesLosesItsOwnConfiguration() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, WRITE);
        LogEntryProto change = configuration(2, 2, "abcd");

        b.peer("c", 2).replicate(FIRST, configuration(2, 1, "abc"), change);

        assertThat(b.log().get(2)).isEqualTo(change);
        assertThat(b.voters()).isEqualTo("abc");
    }
}
