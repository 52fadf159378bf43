package io.ringkv.server.replica.instruction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.replica.ledger.LedgerCodecTest;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstructionFailuresTest {

    /** Guards against: a transfer whose target wins after the timeout is still reported as failed. */
    @Test
    void onlyTheFailureOfATermEndsWithIt(@TempDir Path directory) {
        LedgerEntry entry = LedgerCodecTest.entry(1, LedgerEntry.State.MEMBER);
        ReplicaLedger ledger = ReplicaLedger.open(directory.resolve("ledger"), true);
        ledger.change(present -> present.with(entry));
        InstructionFailures failures = new InstructionFailures(ledger);

        failures.noteForTerm(entry.group(), "timed out", 4);
        assertThat(failures.of(entry.group(), 4)).isEqualTo("timed out");
        assertThat(failures.of(entry.group(), 5)).isEmpty();

        failures.note(entry.group(), "disk full");
        assertThat(failures.of(entry.group(), 5)).isEqualTo("disk full");
    }
}
