package io.ringkv.manager.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.MemberProgress;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.membership.ForgetStandby;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.server.RemoveServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a leading manager does about members without being asked. */
class MembershipControllerTest {

    private static final ManagerId SELF = new ManagerId(1);
    private static final List<ManagerRecord> MEMBERS = LongStream.rangeClosed(1, 3)
            .mapToObj(number -> new ManagerRecord(
                    new ManagerId(number), "m" + number, "h:1" + number, "h:2" + number, "h:3" + number))
            .toList();

    private final FakeGroup group = new FakeGroup();
    private final List<LoggedCommand> logged = new ArrayList<>();
    private final MembershipController controller = new MembershipController(
            7,
            SELF,
            RosterLimits.DEFAULTS,
            200,
            group,
            (manager, act) -> CompletableFuture.completedFuture(null),
            (command, term) ->
                    CompletableFuture.completedFuture(logged.add(new LoggedCommand(1, 0, SELF, term, 0, command))),
            Runnable::run,
            Map::of);

    /** Guards against: Ratis stops replicating to a voter, and the next failure leaves no majority. */
    @Test
    void stepsDownWhenItSendsItsLogToFewerThanAllVotersTwiceInARow() {
        look(2, 3);
        look(2);
        look(2, 3);
        look(2);
        assertThat(group.stepDowns)
                .as("once may be a change that is just being made")
                .isZero();

        look(2);
        assertThat(group.stepDowns).isEqualTo(1);
    }

    /** Guards against: no server can reach it, so nothing is repaired, and in the end all are taken for dead. */
    @Test
    void letsAnotherLeadNowAndThenWhenNoServerReachesIt() {
        group.mayTransfer = true;
        look(2, 3);
        controller.transferLeadership();
        controller.transferLeadership();
        assertThat(group.transfers).containsExactly(new ManagerId(2));

        for (int i = 0; i < RosterLimits.DEFAULTS.replaceAfterMillis() / 200; i++) {
            look(2, 3);
        }
        controller.transferLeadership();
        assertThat(group.transfers)
                .as("the first one did not take it")
                .containsExactly(new ManagerId(2), new ManagerId(3));
    }

    /** Guards against: the log refuses the entry, and the leader never changes the group again. */
    @Test
    void forgetsTheSilentStandbyOfARemovedNode() {
        Clusters.Log log = new Clusters.Log();
        log.placed(Clusters.bootstrapRecord(3, 1, 3));
        log.apply(Clusters.register(4));
        log.apply(new RegisterStandby(new ManagerId(4), "kv4", Clusters.addresses(4)));
        log.apply(new RemoveServer(Clusters.server(4), false));
        for (int i = 0; i < RosterLimits.DEFAULTS.replaceAfterMillis() / 200; i++) {
            look(2, 3);
        }

        controller.forgetRemovedNodes(log.state());

        assertThat(logged).map(LoggedCommand::command).containsExactly(new ForgetStandby(new ManagerId(4)));
    }

    private void look(long... followers) {
        Map<ManagerId, MemberProgress> others = new TreeMap<>();
        for (long follower : followers) {
            others.put(new ManagerId(follower), new MemberProgress(100, 0));
        }
        Set<ManagerId> voters = Set.of(SELF, new ManagerId(2), new ManagerId(3));
        group.seen = new GroupObservation(true, 7, SELF, voters, false, null, others);
        controller.tick(
                200, ClusterState.EMPTY.withManagers(new ManagerRoster(MEMBERS, List.of(), 3, 0, null, List.of())));
    }

    private static final class FakeGroup implements MemberGroup {
        private GroupObservation seen = new GroupObservation(false, 0, SELF, Set.of(), false, null, Map.of());
        private int stepDowns;
        private final List<ManagerId> transfers = new ArrayList<>();
        private boolean mayTransfer;

        @Override
        public GroupObservation observation() {
            return seen;
        }

        @Override
        public CompletionStage<Void> transferLeadership(ManagerId to) {
            assertThat(mayTransfer).isTrue();
            transfers.add(to);
            return new CompletableFuture<>();
        }

        @Override
        public CompletionStage<Void> addVoter(ManagerRecord manager, Set<ManagerId> expected) {
            throw new AssertionError("nothing is to be changed");
        }

        @Override
        public CompletionStage<Void> removeVoter(ManagerId manager, Set<ManagerId> expected) {
            throw new AssertionError("nothing is to be changed");
        }

        @Override
        public CompletionStage<Void> stepDown() {
            stepDowns++;
            return new CompletableFuture<>();
        }
    }
}
