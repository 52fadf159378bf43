package io.ringkv.testing.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Consistency;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadFreshness;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A store that returns wrong results is detected, and a correct one passes even if replies are lost. */
final class HistoryRecorderTest {
    private static final ShardId SHARD = new ShardId(1);
    private static final Bytes KEY = Bytes.utf8("a");

    /** What the store will answer, in this order. */
    private final Deque<CompletableFuture<?>> answers = new ArrayDeque<>();

    private final HistoryRecorder recorder = new HistoryRecorder();
    private final RingKvClient client = recorder.record((RingKvClient) Proxy.newProxyInstance(
            RingKvClient.class.getClassLoader(),
            new Class<?>[] {RingKvClient.class},
            (proxy, method, arguments) -> answers.remove()));
    private final BlockingRingKvClient blocking = client.blocking();

    private void willAnswer(Object answer) {
        answers.add(CompletableFuture.completedFuture(answer));
    }

    private void willFail(ErrorCode code) {
        answers.add(CompletableFuture.failedFuture(new RingKvException(code, "A test")));
    }

    private static PutResult written() {
        return new PutResult(SHARD, 1, 1);
    }

    private static GetResult found(String value) {
        return new GetResult(
                Optional.of(entry(value)), new ReadFreshness(SHARD, Consistency.LINEARIZABLE, 1, OptionalLong.empty()));
    }

    private static KeyValue entry(String value) {
        return new KeyValue(KEY, Bytes.utf8(value), 1, 1, 1);
    }

    private void put(String value) {
        blocking.put(KEY, Bytes.utf8(value));
    }

    @Test
    void showsTheOperationsThatNothingExplains() {
        willAnswer(written());
        willAnswer(written());
        willAnswer(found("old"));
        put("old");
        put("new");
        blocking.get(KEY);

        assertThatThrownBy(recorder::assertLinearizable)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("not linearizable")
                .hasMessageContaining("write a new -> ok")
                .hasMessageContaining("read a -> ok old   <--");
    }

    @Test
    void aWriteOfUnknownOutcomeMayBeSeenOrNot() {
        willAnswer(written());
        willFail(ErrorCode.OUTCOME_UNKNOWN);
        willAnswer(found("old"));
        willAnswer(found("new"));
        put("old");
        assertThatThrownBy(() -> put("new")).isInstanceOf(RingKvException.class);
        blocking.get(KEY);
        blocking.get(KEY);

        assertThatCode(recorder::assertLinearizable).doesNotThrowAnyException();
    }

    @Test
    void aWriteThatFailedMayNotBeSeen() {
        willFail(ErrorCode.UNAVAILABLE);
        willAnswer(found("new"));
        assertThatThrownBy(() -> put("new")).isInstanceOf(RingKvException.class);
        blocking.get(KEY);

        assertThatThrownBy(recorder::assertLinearizable).hasMessageContaining("no operation had written that value");
    }

    @Test
    void aRefusedConditionCountsAsARead() {
        willAnswer(written());
        willAnswer(new CompareAndSetResult(
                SHARD, false, 1, Optional.of(ErrorCode.VALUE_MISMATCH), Optional.of(entry("other"))));
        put("old");
        blocking.compareAndSet(KEY, Expectation.value(Bytes.utf8("x")), Bytes.utf8("y"));

        assertThatThrownBy(recorder::assertLinearizable).hasMessageContaining("other");
    }

    @Test
    void whatIsUnderWayMayHaveHappened() {
        answers.add(new CompletableFuture<>());
        willAnswer(found("new"));
        CompletableFuture<PutResult> open = client.put(KEY, Bytes.utf8("new"));
        blocking.get(KEY);

        assertThatCode(recorder::assertLinearizable).doesNotThrowAnyException();
        assertThat(open).isNotDone();
    }

    /** When tests share a recorder, each is checked on the operations that it added. */
    @Test
    void checksNewOperationsWithEarlierOnesAndReportsAKeyOnce() {
        willAnswer(written());
        put("old");
        recorder.assertNewOperationsLinearizable();

        willAnswer(found("old"));
        blocking.get(KEY);
        recorder.assertNewOperationsLinearizable();

        willAnswer(found("other"));
        blocking.get(KEY);
        assertThatThrownBy(recorder::assertNewOperationsLinearizable).hasMessageContaining("read a -> ok other");

        // One that records nothing, and one that goes on with the same key.
        recorder.assertNewOperationsLinearizable();
        willAnswer(found("old"));
        blocking.get(KEY);
        recorder.assertNewOperationsLinearizable();
    }

    @Test
    void doesNotBlameATestForAKeyThatABatchHasChanged() {
        willAnswer(written());
        willAnswer(new BatchResult(SHARD, true, 2, Optional.empty(), OptionalInt.empty()));
        put("old");
        blocking.batch(Batch.builder().put(KEY, Bytes.utf8("new")).build());

        assertThatCode(recorder::assertNewOperationsLinearizable).doesNotThrowAnyException();
        assertThatThrownBy(recorder::assertLinearizable).hasMessageContaining("Nothing was recorded");
    }

    @Test
    void saysThatNothingWasRecorded() {
        assertThatThrownBy(recorder::assertLinearizable).hasMessageContaining("Nothing was recorded");
    }
}
