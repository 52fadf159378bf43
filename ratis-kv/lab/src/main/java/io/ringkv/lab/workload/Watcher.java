package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.ObservedChange;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Watches as an application does: lists, takes events, saves the cursor as text, and now and then restarts from it or
 * lists again. Each list starts a watcher with a new name in the history. Used by one thread at a time.
 */
final class Watcher {
    private static final int BATCHES_PER_RESTART = 5;
    private static final int BATCHES_PER_LIST = 200;

    /** The name whose {@link KeySpace#parts} are the watched keys. */
    static final String KEYS = Subject.WATCH.text();

    private final String label;
    private final List<String> keys;
    private final int prefixBytes;
    private final WatchRequest request;

    /** Taken from the watch, but not yet returned by an operation that succeeded. */
    private final List<Datum> unrecorded = new ArrayList<>();

    private final Set<String> finished = new HashSet<>();
    private int lists;
    private @Nullable Watch watch;

    /** Empty before the list is complete, and after history was lost. */
    private String cursor = "";

    /** @param keys one key, or all of the workload's */
    Watcher(String label, KeySpace space, List<String> keys) {
        Bytes prefix = space.parts(KEYS);
        this.label = label;
        this.keys = List.copyOf(keys);
        prefixBytes = prefix.size();
        request = keys.size() == 1 ? WatchRequest.key(space.part(KEYS, keys.get(0))) : WatchRequest.prefix(prefix);
    }

    boolean needsList() {
        return cursor.isEmpty();
    }

    WorkloadCall next(SplittableRandom random) {
        if (needsList() || random.nextInt(BATCHES_PER_LIST) == 0) {
            return list();
        }
        return watch(watch == null || random.nextInt(BATCHES_PER_RESTART) == 0, () -> true);
    }

    WorkloadCall list() {
        lists++;
        Datum input = request.isPrefix() ? Datum.nothing() : Datum.of(keys.get(0));
        return new WorkloadCall(Function.LIST, name(), input, access -> {
            stop();
            cursor = "";
            unrecorded.clear();
            finished.clear();
            Watch started = access.blocking().watch(request.withListing().withTimeout(access.timeout()));
            watch = started;
            return takeUntil(() -> !needsList(), started, access);
        });
    }

    /** Takes events until each key has had its last value. */
    WorkloadCall catchUp() {
        return watch(watch == null, () -> finished.size() == keys.size());
    }

    private WorkloadCall watch(boolean restarts, BooleanSupplier isDone) {
        return new WorkloadCall(Function.WATCH, name(), restarts ? Datum.of("restart") : Datum.nothing(), access -> {
            if (needsList()) {
                throw new RingKvException(ErrorCode.HISTORY_GONE, "The watcher has lost its position");
            }
            Watch open = watch;
            if (restarts || open == null) {
                stop();
                // Through another client than the list, so that only the cursor carries the position.
                open = access.reader()
                        .blocking()
                        .watch(request.withCursor(WatchCursor.parse(cursor)).withTimeout(access.timeout()));
                watch = open;
            }
            return takeUntil(isDone, open, access);
        });
    }

    private String name() {
        return label + "." + lists;
    }

    private Answer takeUntil(BooleanSupplier isDone, Watch open, Access access) {
        long startedNanos = System.nanoTime();
        try {
            take(Access.await(open.next()));
            while (!isDone.getAsBoolean()) {
                if (System.nanoTime() - startedNanos > access.timeout().toNanos()) {
                    throw new RingKvException(ErrorCode.UNAVAILABLE, "The watcher has not caught up");
                }
                take(Access.await(open.next()));
            }
        } catch (RingKvException e) {
            stop();
            throw e;
        }
        Datum events = Datum.of(unrecorded);
        unrecorded.clear();
        return Answer.of(events);
    }

    private void take(WatchBatch batch) {
        for (WatchEvent event : batch.events()) {
            if (event instanceof WatchEvent.Listed listed) {
                addPut(listed.entry());
            } else if (event instanceof WatchEvent.Put put) {
                addPut(put.entry());
            } else if (event instanceof WatchEvent.Delete delete) {
                ObservedChange.Type type = delete.expired() ? ObservedChange.Type.EXPIRE : ObservedChange.Type.DELETE;
                add(new ObservedChange(nameOf(delete.key()), delete.revision(), type, 0, ""));
            } else if (event instanceof WatchEvent.HistoryGone) {
                cursor = "";
                throw new RingKvException(ErrorCode.HISTORY_GONE, "The watcher has missed changes");
            }
        }
        cursor = batch.cursor().map(WatchCursor::toString).orElse("");
    }

    private void addPut(KeyValue entry) {
        String key = nameOf(entry.key());
        String value = KeySpace.text(entry.value());
        add(new ObservedChange(key, entry.modRevision(), ObservedChange.Type.PUT, entry.version(), value));
        if (value.equals(WatchWorkload.LAST_VALUE)) {
            finished.add(key);
        }
    }

    private void add(ObservedChange change) {
        unrecorded.add(Datum.of(change.toString()));
    }

    private String nameOf(Bytes key) {
        return KeySpace.text(key).substring(prefixBytes);
    }

    private void stop() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }
}
