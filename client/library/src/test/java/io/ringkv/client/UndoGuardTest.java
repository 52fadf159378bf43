package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class UndoGuardTest {
    private static final Change DELETION =
            Change.newBuilder().setEntry(Entry.newBuilder().setModRevision(7)).build();

    private final UndoGuard legacy = UndoGuard.at(Feature.DELETION_RECORDS.level() - 1);

    @Test
    void belowLevel6TheHistoryOfTheKeyDecides() {
        assertThat(legacy.mayWrite(() -> Calls.done(true))).isCompletedWithValue(true);
        assertThat(legacy.mayWrite(() -> Calls.done(false))).isCompletedWithValue(false);
        assertThat(legacy.mayWrite(() -> CompletableFuture.failedFuture(new IllegalStateException())))
                .isCompletedExceptionally();
    }

    @Test
    void belowLevel6NoRequestHasAFieldThatRelease05Refuses() {
        assertThat(legacy.addCondition(TxnWrite.newBuilder(), DELETION).build())
                .isEqualTo(TxnWrite.getDefaultInstance());
        assertThat(legacy.narrow(VersionsOp.newBuilder()).build()).isEqualTo(VersionsOp.getDefaultInstance());
    }

    @Test
    void fromLevel6TheShardDecidesWithoutAnEarlierRead() {
        UndoGuard guard = UndoGuard.at(Feature.DELETION_RECORDS.level());

        assertThat(guard.mayWrite(CompletableFuture::new)).isCompletedWithValue(true);
        assertThat(guard.addCondition(TxnWrite.newBuilder(), DELETION).getUndoesRevision())
                .isEqualTo(7);
        assertThat(guard.narrow(VersionsOp.newBuilder()).getNewestOnly()).isTrue();
    }
}
