package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.store.read.ScanRange;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: a replica whose store has failed serves nothing more, and puts nothing of it into a snapshot. */
class EngineStoreFaultsTest {

    @TempDir
    private Path directory;

    @Test
    void storeThatLostOrChangedARecordIsFoundByTheNextSnapshot() throws Exception {
        for (FaultyStores.Fault fault :
                new FaultyStores.Fault[] {FaultyStores.Fault.HIDE_A_RECORD, FaultyStores.Fault.FLIP_A_BIT}) {
            FaultyStores stores = new FaultyStores();
            EngineFixture fixture =
                    new EngineFixture(directory.resolve(fault.name()), stores, EngineFixture.NO_BUDGET, 1, 50);
            fixture.applyUpTo(100);
            stores.fault = fault;
            fixture.keepTakingSnapshots();
            fixture.held.runAll();

            assertThatThrownBy(() -> fixture.startSnapshot())
                    .isInstanceOf(EngineFailedException.class)
                    .hasMessageContaining("STORE_CORRUPT");
            assertThat(fixture.engine.failure()).contains("STORE_CORRUPT");
            assertThat(ReplicaEngineContract.files(fixture.outbox)).isEmpty();
            fixture.close();
        }
    }

    @Test
    void aFlushThatFailsLosesNothing() throws Exception {
        FaultyStores stores = new FaultyStores();
        try (EngineFixture fixture = new EngineFixture(directory, stores, EngineFixture.LARGE_BUDGET, 1, 50)) {
            stores.fault = FaultyStores.Fault.DISK_FULL;
            for (long end : new long[] {100, 200}) {
                fixture.applyUpTo(end);
                assertThatThrownBy(fixture::snapshot)
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("DISK_FULL");
                fixture.assertEqualsModel();
            }
            stores.fault = FaultyStores.Fault.NONE;

            assertThat(fixture.snapshot().position()).isEqualTo(fixture.log.position(199));
            fixture.assertEqualsModel();
        }
    }

    @Test
    void storeThatCannotGrowStopsTheReplica() throws Exception {
        FaultyStores stores = new FaultyStores();
        EngineFixture fixture = new EngineFixture(directory, stores, EngineFixture.NO_BUDGET, 1, 50);
        fixture.applyUpTo(40);
        stores.fault = FaultyStores.Fault.DISK_FULL;

        assertThatThrownBy(() -> fixture.applyUpTo(50))
                .isInstanceOf(EngineFailedException.class)
                .hasMessageContaining("DISK_FULL");
        assertThatThrownBy(() -> fixture.engine.reader().get(new byte[] {1})).isInstanceOf(EngineClosedException.class);
        fixture.close();
    }

    @Test
    void readThatMeetsDamageStopsTheReplica() throws Exception {
        FaultyStores stores = new FaultyStores();
        EngineFixture fixture = new EngineFixture(directory, stores, EngineFixture.NO_BUDGET, 1, 50);
        fixture.applyUpTo(40);
        byte[] key = fixture.engine
                .reader()
                .scan(new ScanRange(new byte[0], null, 1, 1_000, false))
                .records()
                .get(0)
                .key();
        stores.fault = FaultyStores.Fault.FAIL_READS;

        assertThatThrownBy(() -> fixture.engine.reader().get(key)).isInstanceOf(EngineClosedException.class);
        assertThat(fixture.engine.failure()).contains("broken tree");
        assertThatThrownBy(() -> fixture.applyUpTo(50)).isInstanceOf(EngineFailedException.class);
        fixture.close();
    }
}
