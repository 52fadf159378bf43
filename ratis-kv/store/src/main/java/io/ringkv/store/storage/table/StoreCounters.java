package io.ringkv.store.storage.table;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import io.ringkv.metrics.Samples;
import io.ringkv.store.storage.BackgroundPace;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/** Counts the work of all stores of a server since it started, and sets its pace. Thread-safe. */
public final class StoreCounters {
    private final LongAdder flushes = new LongAdder();
    private final LongAdder flushedBytes = new LongAdder();
    private final LongAdder mergeSteps = new LongAdder();
    private final LongAdder mergedBytes = new LongAdder();
    private final LongAdder delayedEntries = new LongAdder();
    private final LongAdder stalledEntries = new LongAdder();

    private final LongAdder installs = new LongAdder();
    private final Multiset<RepairKind> repairs = ConcurrentHashMultiset.create();

    private final BackgroundPace pace;

    /** For stores whose jobs give way to nobody. */
    public StoreCounters() {
        this(CpuPressure.NONE);
    }

    public StoreCounters(CpuPressure pressure) {
        this.pace = new BackgroundPace(NanoClock.system(), LockSupport::parkNanos, pressure);
    }

    public BackgroundPace pace() {
        return pace;
    }

    void countInstall() {
        installs.increment();
    }

    public void countRepair(RepairKind kind) {
        repairs.add(kind);
    }

    void countFlush(long bytes) {
        flushes.increment();
        flushedBytes.add(bytes);
    }

    void countMergeStep(long bytes) {
        mergeSteps.increment();
        mergedBytes.add(bytes);
    }

    public void countDelayedEntry() {
        delayedEntries.increment();
    }

    public void countStalledEntry() {
        stalledEntries.increment();
    }

    public void sample(Samples samples) {
        samples.counter(
                "ringkv_store_rest_seconds_total",
                "Time that flushes, merges, snapshots and splits have rested because the CPU was short",
                pace.restedNanos() / 1e9);
        samples.counter("ringkv_store_flushes_total", "Flushes of write buffers", flushes.sum());
        samples.counter("ringkv_store_flushed_bytes_total", "Records that flushes have written", flushedBytes.sum());
        samples.counter("ringkv_store_merge_steps_total", "Steps of merges", mergeSteps.sum());
        samples.counter("ringkv_store_merged_bytes_total", "Records that merges have written", mergedBytes.sum());
        samples.counter(
                "ringkv_store_delayed_entries_total",
                "Log entries that a leader has delayed because its merges were behind",
                delayedEntries.sum());
        samples.counter(
                "ringkv_store_stalled_entries_total",
                "Log entries that waited for a step of a merge because their store had too many runs",
                stalledEntries.sum());
        samples.counter(
                "ringkv_store_installs_total",
                "Times that a restore has added whole tables to a store",
                installs.sum());
        for (RepairKind kind : RepairKind.values()) {
            samples.counter(
                    "ringkv_store_repairs_total",
                    "Damaged stores that replicas have replaced",
                    repairs.count(kind),
                    "kind",
                    kind.label());
        }
    }
}
