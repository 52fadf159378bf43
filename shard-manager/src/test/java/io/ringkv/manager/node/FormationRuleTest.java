package io.ringkv.manager.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.node.FormationRule.Action;
import io.ringkv.manager.state.Clusters;
import io.ringkv.rpc.FormationState;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.RestoreOffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class FormationRuleTest {

    private static final List<String> PEERS = List.of("a:1", "b:1", "c:1");
    private static final Set<Long> FIRST_IDS = Set.of(1L, 2L, 3L);

    /** What a peer can be. Down and cut off look the same. */
    private enum Peer {
        SILENT,
        EMPTY,
        CALLED_BY_A_CLUSTER,
        ACCEPTED_A_BOOTSTRAP,
        HAS_A_CLUSTER
    }

    @Test
    void noNodeActsWhileAnyPeerIsSilentOrHasACluster() {
        for (Peer blocking : List.of(Peer.SILENT, Peer.HAS_A_CLUSTER)) {
            for (Peer one : Peer.values()) {
                for (Peer other : Peer.values()) {
                    for (Set<Long> committedTo : List.of(Set.<Long>of(), FIRST_IDS, Set.of(1L, 8L, 9L))) {
                        assertThat(actions(committedTo, blocking, one, other)).containsOnly(Action.WAIT);
                        assertThat(actions(committedTo, one, blocking, other)).containsOnly(Action.WAIT);
                        assertThat(actions(committedTo, one, other, blocking)).containsOnly(Action.WAIT);
                    }
                }
            }
        }
    }

    @Test
    void onlyTheFirstOfThreeEmptyPeersBootstraps() {
        assertThat(actions(Set.of(), Peer.EMPTY, Peer.EMPTY, Peer.EMPTY))
                .containsExactly(Action.BOOTSTRAP, Action.WAIT, Action.WAIT, Action.WAIT);
    }

    @Test
    void emptyPeersWaitIfAClusterCallsOneOfThem() {
        assertThat(actions(Set.of(), Peer.EMPTY, Peer.EMPTY, Peer.CALLED_BY_A_CLUSTER))
                .containsOnly(Action.WAIT);
    }

    @Test
    void anInterruptedBootstrapResumesAlthoughItsManagersCallTheOthers() {
        assertThat(actions(FIRST_IDS, Peer.ACCEPTED_A_BOOTSTRAP, Peer.CALLED_BY_A_CLUSTER, Peer.EMPTY))
                .startsWith(Action.BOOTSTRAP, Action.WAIT);
    }

    @Test
    void aBootstrapIsAbandonedIfOneOfItsManagersHasANewId() {
        assertThat(actions(Set.of(1L, 2L, 9L), Peer.ACCEPTED_A_BOOTSTRAP, Peer.ACCEPTED_A_BOOTSTRAP, Peer.EMPTY))
                .startsWith(Action.ABANDON, Action.ABANDON);
    }

    @Test
    void overlappingListsAndTwoNamesOfOneNodeFormNothing() {
        Map<String, ProcessIdentity> answers = answers(Peer.EMPTY, Peer.EMPTY, Peer.EMPTY);
        answers.put("c:1", answer(3, Peer.EMPTY, List.of("c:1", "d:1", "e:1")));
        assertThat(FormationRule.next(1, Set.of(), PEERS, answers).reason())
                .startsWith("c:1 has the peers [c:1, d:1, e:1]");

        answers.put("c:1", answer(2, Peer.EMPTY, PEERS));
        assertThat(FormationRule.next(1, Set.of(), PEERS, answers).reason()).endsWith("lead to the same node");
    }

    @Test
    void peersWithDifferentBackupsFormNothing() {
        Map<String, ProcessIdentity> answers = answers(Peer.EMPTY, Peer.EMPTY, Peer.EMPTY);
        for (String peer : List.of("b:1", "c:1")) {
            assertThat(FormationRule.next(1, Set.of(), PEERS, answers).action()).isEqualTo(Action.BOOTSTRAP);
            answers.computeIfPresent(
                    peer,
                    (address, answer) -> answer.toBuilder()
                            .setRestore(RestoreOffer.newBuilder().setBackupId(address))
                            .build());
        }

        assertThat(FormationRule.next(1, Set.of(), PEERS, answers))
                .isEqualTo(new FormationRule.Step(Action.WAIT, "[b:1, c:1] have different backups in --restore"));
    }

    @Test
    void theManagersAreOneOrThree() {
        assertThat(FormationRule.managers(List.of("a", "b"))).containsExactly("a");
        assertThat(FormationRule.managers(List.of("a", "b", "c", "d"))).containsExactly("a", "b", "c");
    }

    /** Of the three peers, and of a fourth node with the same list. */
    private static List<Action> actions(Set<Long> committedTo, Peer... peers) {
        return LongStream.rangeClosed(1, 4)
                .mapToObj(self -> FormationRule.next(self, committedTo, PEERS, answers(peers))
                        .action())
                .toList();
    }

    private static Map<String, ProcessIdentity> answers(Peer... peers) {
        Map<String, ProcessIdentity> answers = new HashMap<>();
        for (int i = 0; i < peers.length; i++) {
            if (peers[i] != Peer.SILENT) {
                answers.put(PEERS.get(i), answer(i + 1, peers[i], PEERS));
            }
        }
        return answers;
    }

    private static ProcessIdentity answer(int id, Peer peer, List<String> itsPeers) {
        ProcessIdentity.Builder answer = ProcessIdentity.newBuilder();
        answer.getManagerBuilder().setManagerId(id);
        if (peer == Peer.ACCEPTED_A_BOOTSTRAP || peer == Peer.HAS_A_CLUSTER) {
            answer.setClusterId(IdMessages.toBytes(Clusters.CLUSTER));
        }
        if (peer != Peer.HAS_A_CLUSTER) {
            answer.setFormation(
                    FormationState.newBuilder().addAllPeers(itsPeers).setUnclaimed(peer == Peer.EMPTY));
        }
        return answer.build();
    }
}
