package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.WriteOptions;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.keys.UniqueValues;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A workload that puts, deletes and lets keys expire, while the first callers also watch them. */
public final class WatchWorkload implements Workload {

    /** The value of each key at the end. A watcher that has seen it has caught up with the key. */
    static final String LAST_VALUE = "last";

    /** Each watcher adds all events to the history, so there are few. */
    private static final int WATCHERS = 4;

    private static final int EXPIRING_KEYS = 200;
    private static final Duration TTL = Duration.ofSeconds(1);

    private final KeySpace space;
    private final int callers;
    private final List<String> busy;
    private final List<String> all;
    private final List<Watcher> watchers;
    private final long originNanos = System.nanoTime();

    /** When each expiring key is written next. */
    private final AtomicLongArray dueNanos = new AtomicLongArray(EXPIRING_KEYS);

    /** @param keys the keys that are written without a pause */
    public WatchWorkload(KeySpace space, List<String> keys, int callers) {
        this.space = space;
        this.callers = callers;
        busy = List.copyOf(keys);
        all = Stream.concat(IntStream.range(0, EXPIRING_KEYS).mapToObj(number -> "t" + number), keys.stream())
                .toList();
        watchers = IntStream.range(0, Math.min(WATCHERS, callers))
                .mapToObj(number -> new Watcher("w" + number, space, number == 1 ? busy.subList(0, 1) : all))
                .toList();
    }

    @Override
    public List<WorkloadCall> firstCalls() {
        return watchers.stream().map(Watcher::list).toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        UniqueValues values = new UniqueValues(number, callers);
        return () -> number < watchers.size() && random.nextBoolean()
                ? watchers.get(number).next(random)
                : change(random, values);
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        List<WorkloadCall> calls = new ArrayList<>();
        watchers.stream().filter(Watcher::needsList).forEach(watcher -> calls.add(watcher.list()));
        // The lab repeats these calls until they succeed, but a value must be written only once.
        all.forEach(key -> calls.add(put(
                key, LAST_VALUE, Duration.ZERO, options -> options.withIdempotencyKey(space.part(Watcher.KEYS, key)))));
        watchers.forEach(watcher -> calls.add(watcher.catchUp()));
        return calls;
    }

    private WorkloadCall change(SplittableRandom random, UniqueValues values) {
        int expiring = random.nextInt(EXPIRING_KEYS);
        long due = dueNanos.get(expiring);
        long now = System.nanoTime() - originNanos;
        // Around the end of the TTL, so that some keys expire and others are overwritten at the last moment.
        long next = now + (long) (TTL.toNanos() * random.nextDouble(0.7, 1.5));
        boolean isExpiring = random.nextInt(4) > 0 && now >= due && dueNanos.compareAndSet(expiring, due, next);
        String key = isExpiring ? all.get(expiring) : busy.get(random.nextInt(busy.size()));
        int choice = random.nextInt(10);
        if (choice == 0) {
            return delete(key);
        }
        boolean hasTtl = isExpiring ? choice > 1 : choice == 1;
        return hasTtl
                ? put(key, values.next(), TTL, options -> options.withTtl(TTL))
                : put(key, values.next(), Duration.ZERO, options -> options);
    }

    private WorkloadCall put(String key, String value, Duration ttl, UnaryOperator<WriteOptions> options) {
        Datum input = Datum.of(List.of(Datum.of(value), Datum.of(ttl.toMillis())));
        return new WorkloadCall(
                Function.CHANGE,
                key,
                input,
                access -> Answer.of(Datum.of(access.blocking()
                        .put(space.part(Watcher.KEYS, key), Bytes.utf8(value), options.apply(access.write()))
                        .revision())));
    }

    private WorkloadCall delete(String key) {
        return new WorkloadCall(Function.CHANGE, key, Datum.nothing(), access -> {
            DeleteResult result = access.blocking().delete(space.part(Watcher.KEYS, key), access.write());
            return Answer.of(Datum.of(result.existed() ? result.revision() : 0));
        });
    }
}
