package io.ringkv.server.replica.instruction;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.rpc.CreateReplica;
import io.ringkv.rpc.Instruction;
import io.ringkv.server.replica.Hosts;
import io.ringkv.server.replica.ReplicaMetrics;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class InstructionDispatcherTest {
    private static final Instruction CREATION = Hosts.instruction(1, 1)
            .setCreate(CreateReplica.getDefaultInstance())
            .build();

    /** Guards against: memory is short for a moment, and no instruction about the group is ever executed again. */
    @Test
    void obeysTheNextInstructionAfterOneThatMetAnError(@TempDir Path directory) {
        AtomicInteger tries = new AtomicInteger();
        InstructionAction action = order -> {
            if (tries.incrementAndGet() == 1) {
                throw new OutOfMemoryError("Cannot reserve 1048576 bytes of direct buffer memory");
            }
            return InstructionAction.EXECUTED;
        };
        InstructionDispatcher dispatcher = dispatcherOf(directory, action);

        dispatcher.obey(1, CREATION);
        dispatcher.obey(1, CREATION);

        assertThat(tries).hasValue(2);
    }

    /** Guards against: two instructions about one group are executed at once, each on what it saw before the other. */
    @Test
    void dropsAnInstructionUntilTheLastOneOfItsGroupIsSettled(@TempDir Path directory) {
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        AtomicInteger tries = new AtomicInteger();
        InstructionDispatcher dispatcher =
                dispatcherOf(directory, order -> tries.incrementAndGet() == 1 ? first : InstructionAction.EXECUTED);
        Instruction ofAnotherGroup = Hosts.instruction(2, 1)
                .setCreate(CreateReplica.getDefaultInstance())
                .build();

        assertThat(dispatcher.obey(1, CREATION)).isTrue();
        assertThat(dispatcher.obey(1, CREATION)).isFalse();
        assertThat(tries).hasValue(1);
        assertThat(dispatcher.obey(1, ofAnotherGroup)).isTrue();

        first.complete(true);

        assertThat(dispatcher.obey(1, CREATION)).isTrue();
        assertThat(tries).hasValue(3);
    }

    private static InstructionDispatcher dispatcherOf(Path directory, InstructionAction creation) {
        ReplicaLedger ledger = ReplicaLedger.open(directory.resolve("ledger"), true);
        return new InstructionDispatcher(
                ledger,
                Map.of(Instruction.ActionCase.CREATE, creation),
                new InstructionFailures(ledger),
                new ReplicaMetrics(new SimpleMeterRegistry()),
                Runnable::run);
    }
}
