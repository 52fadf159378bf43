package io.ringkv.testing.recovery;

import com.google.common.collect.Maps;
import io.ringkv.client.LeaseId;
import io.ringkv.testing.recovery.Contents.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster according to the manual. Pure.
 *
 * <p>Time jumps by multiples of 6 minutes, and every TTL and age limit lies 4 or 5 minutes after one of them. So the
 * real time that a run takes decides nothing, as long as it stays below 4 minutes.
 */
final class Model {
    static final int STEP_MINUTES = 6;

    /** A bulk deletion. It outlives a return to a cold copy, because the operator still has its id. */
    static final class Deletion {
        final int number;
        final String prefix;
        final int minute;
        int keys;

        /** Null if no undo was offered. */
        @Nullable
        String id;

        Duration undoTime = Duration.ZERO;

        /** Whether a disk has filled since, or the cluster's only clock was wrong. */
        boolean isAtRisk;

        Deletion(int number, String prefix, int minute) {
            this.number = number;
            this.prefix = prefix;
            this.minute = minute;
        }

        boolean hasTimedOut(int nowMinute) {
            return id != null && Duration.ofMinutes(nowMinute - minute + 3L).compareTo(undoTime) > 0;
        }

        boolean mustBeUndoable(int nowMinute) {
            return id != null && !isAtRisk && !hasTimedOut(nowMinute);
        }
    }

    /**
     * The last value of an absent key.
     *
     * @param deletion null if the key was deleted on its own
     * @param isDeletedAgain whether a delete of this key, or the release of this lock, has found nothing since
     */
    record Tombstone(Value value, int minute, @Nullable Deletion deletion, boolean isDeletedAgain) {}

    final Contents contents;
    final Map<String, Tombstone> tombstones = new TreeMap<>();

    /** The minutes that each live lease has left. */
    final Map<LeaseId, Integer> leases = new LinkedHashMap<>();

    /** The bulk deletions of this history. */
    final List<Deletion> deletions = new ArrayList<>();

    /** The skipped time in which the cluster was running. */
    int shardMinute;

    Model(Contents contents) {
        this.contents = contents;
    }

    /** The TTL of the model that a remaining time stands for. */
    static int toTtlMinutes(Duration left) {
        return (int) left.toMinutes() / STEP_MINUTES * STEP_MINUTES + STEP_MINUTES - 1;
    }

    static boolean isLock(String key) {
        return key.endsWith("/lock");
    }

    Model copy() {
        Model copy = new Model(contents.copy());
        copy.tombstones.putAll(tombstones);
        copy.leases.putAll(leases);
        copy.deletions.addAll(deletions);
        copy.shardMinute = shardMinute;
        return copy;
    }

    void put(String key, Value value) {
        contents.keys().put(key, value);

        tombstones.remove(key);
    }

    void delete(String key, int minute) {
        Value value = contents.keys().remove(key);
        if (value != null) {
            tombstones.put(key, new Tombstone(value, minute, null, false));
        } else {
            tombstones.computeIfPresent(key, (same, old) -> new Tombstone(old.value, old.minute, old.deletion, true));
        }
    }

    void deleteAll(Deletion deletion) {
        for (String key : contents.keysUnder(deletion.prefix)) {
            Value value = Objects.requireNonNull(contents.keys().remove(key));
            tombstones.put(key, new Tombstone(value, deletion.minute, deletion, false));
            deletion.keys++;
        }
        deletions.add(deletion);
    }

    void endLease(LeaseId lease) {
        leases.remove(lease);
        contents.keys().values().removeIf(value -> lease.equals(value.lease()));
    }

    /** Live keys and leases count only the time in which the cluster runs. */
    void run(int minutes) {
        shardMinute += minutes;
        contents.keys().values().removeIf(value -> value.ttlMinutes() != 0 && value.ttlMinutes() < minutes);
        contents.keys().replaceAll((key, value) -> value.withTtl(Math.max(0, value.ttlMinutes() - minutes)));
        leases.replaceAll((lease, left) -> left - minutes);
        List.copyOf(Maps.filterValues(leases, left -> left < 0).keySet()).forEach(this::endLease);
    }
}
