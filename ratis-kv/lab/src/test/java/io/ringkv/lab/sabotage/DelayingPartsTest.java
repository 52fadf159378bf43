package io.ringkv.lab.sabotage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.nemesis.Delivery;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.rpc.AddVoter;
import io.ringkv.rpc.CleanReplica;
import io.ringkv.rpc.FenceShard;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The nemesis {@code late} must really deliver instructions late, or every store would pass it. */
final class DelayingPartsTest {
    private static final Instruction FENCE =
            Instruction.newBuilder().setFence(FenceShard.getDefaultInstance()).build();
    private static final Instruction ADD =
            Instruction.newBuilder().setAddVoter(AddVoter.getDefaultInstance()).build();
    private static final Instruction CLEAN =
            Instruction.newBuilder().setClean(CleanReplica.getDefaultInstance()).build();

    private final List<Instruction> arrived = new ArrayList<>();
    private Delivery delivery = Delivery.PROMPT;
    private final ReplicaHost host =
            new DelayingParts(ServerParts.STANDARD, () -> delivery).instructed(new Listening(), Optional::empty);

    @Test
    void whatWasHeldArrivesLaterAndDeletionsLast() {
        heartbeats(Delivery.HELD, 1);
        List.of(FENCE, ADD, ADD, CLEAN).forEach(instruction -> host.obey(1, instruction));
        assertThat(arrived).containsExactly(FENCE);

        heartbeats(Delivery.LATE, 3);
        assertThat(arrived).containsExactly(ADD, FENCE);

        heartbeats(Delivery.REPEATED, 4);
        assertThat(arrived).containsExactly(CLEAN, ADD, FENCE, CLEAN);
    }

    @Test
    void promptlyEachArrivesOnce() {
        List.of(FENCE, ADD, CLEAN).forEach(instruction -> host.obey(1, instruction));
        assertThat(arrived).containsExactly(FENCE, ADD, CLEAN);

        heartbeats(Delivery.PROMPT, 3);
        assertThat(arrived).isEmpty();
    }

    private void heartbeats(Delivery how, int count) {
        delivery = how;
        arrived.clear();
        for (int i = 0; i < count; i++) {
            host.reports();
        }
    }

    private final class Listening extends ForwardingHost {
        @SuppressWarnings("NullAway") // nothing else is asked of it
        Listening() {
            super(null);
        }

        @Override
        public void obey(long managerTerm, Instruction instruction) {
            arrived.add(instruction);
        }

        @Override
        public List<ReplicaReport> reports() {
            return List.of();
        }
    }
}
