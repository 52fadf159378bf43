package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.List;
import java.util.SplittableRandom;

/** A workload that increments counters by one and occasionally reads them. */
public final class CounterWorkload implements Workload {
    private final KeySpace space;
    private final FreshNames keys;

    /** @param keys names of the counters */
    public CounterWorkload(KeySpace space, List<String> keys) {
        this.space = space;
        this.keys = new FreshNames(keys);
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return () -> {
            String key = keys.any(random);
            return random.nextInt(10) == 0 ? total(key) : keys.watched(count(key));
        };
    }

    @Override
    public List<Read> readsOf(State state) {
        return keys.all().stream()
                .map(key -> new Read(Function.TOTAL, key, state.get(space.key(key))))
                .toList();
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return keys.all().stream().map(this::total).toList();
    }

    private WorkloadCall count(String key) {
        return new WorkloadCall(
                Function.COUNT,
                key,
                Datum.of(1),
                access -> Answer.of(Datum.of(access.blocking()
                        .increment(space.key(key), 1, access.write())
                        .value())));
    }

    private WorkloadCall total(String key) {
        return new WorkloadCall(
                Function.TOTAL,
                key,
                Datum.nothing(),
                access -> Answer.of(access.blocking()
                        .get(space.key(key), access.read())
                        .entry()
                        .map(KeyValue::value)
                        .map(Bytes::toUtf8)
                        .map(Datum::of)
                        .orElse(Datum.nothing())));
    }
}
