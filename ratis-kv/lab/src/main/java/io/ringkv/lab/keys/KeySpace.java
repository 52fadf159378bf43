package io.ringkv.lab.keys;

import io.ringkv.client.Bytes;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Maps the names of one run to keys of the store. All keys begin with the name of the run, so that every run finds them
 * absent. Immutable.
 *
 * @param run name of the run
 */
public record KeySpace(String run) {
    private static final int MOST_TRIES = 1_000_000;

    /** The name of a run goes into every key. */
    public KeySpace {
        if (!run.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException("name of a run: " + run + " (expected: 1 to 64 letters and digits)");
        }
    }

    /** What all keys begin with. */
    public String prefix() {
        return "lab/" + run + "/";
    }

    /**
     * The key of the store for a register or counter. What follows a dot in the name does not decide where it lies: the
     * part in braces does, as if it were the whole key.
     */
    public Bytes key(String name) {
        int dot = name.indexOf('.');
        String begin = prefix();
        return Bytes.utf8(
                dot < 0 ? begin + name : begin + "{" + begin + name.substring(0, dot) + "}" + name.substring(dot));
    }

    /** The key of the store for a part of something: an element, an entry. Parts lie on any shards. */
    public Bytes part(String name, String part) {
        return Bytes.utf8(prefix() + name + "/" + part);
    }

    /** What the keys of all parts begin with. */
    public Bytes parts(String name) {
        return Bytes.utf8(prefix() + name + "/");
    }

    /**
     * The key of a member of a group; all members lie on one shard, and so do those of groups that differ after a dot.
     */
    public Bytes member(String group, int number) {
        int dot = group.indexOf('.');
        String begin = dot < 0 ? group : group.substring(0, dot);
        String rest = dot < 0 ? "" : group.substring(dot);
        return Bytes.utf8(prefix() + "{" + run + "." + begin + "}" + rest + "/" + number);
    }

    /** The shard that an operation concerns, if it is one. */
    public Optional<ShardId> shard(Operation operation, ShardMap map) {
        Bytes key = switch (operation.function().subject()) {
            case REGISTER, COUNTER -> key(operation.key());
            case BATCH -> member(operation.key(), 0);
            case BANK, APPEND, RANGES, ARCHIVE -> Bytes.empty();
            case SET ->
                operation.function() == Function.ADD
                        ? part(operation.key(), operation.input().toString())
                        : Bytes.empty();
            case SCAN ->
                operation.function() == Function.SCAN
                        ? Bytes.empty()
                        : part(operation.key(), operation.input().toString());
            case WATCH -> operation.function().isRead() ? Bytes.empty() : part(Subject.WATCH.text(), operation.key());
            case LOCK, CONTENTION, SERVICE -> Bytes.empty();
        };
        return key.isEmpty() ? Optional.empty() : Optional.ofNullable(shardOf(key, map));
    }

    public static @org.jspecify.annotations.Nullable ShardId shardOf(Bytes key, ShardMap map) {
        ShardRecord record = map.shardFor(KeyHash.token(key.toByteArray()));
        return record == null ? null : record.id();
    }

    /**
     * Names that begin with a letter and lie on all shards as evenly as may be: at least one on each. Every second name
     * lies in the lower half of its shard, so that splits move some keys of a workload that uses only a few.
     *
     * @param wanted how many; more if there are more shards
     */
    public List<String> spread(
            String letter, int wanted, ShardMap map, java.util.function.Function<String, Bytes> key) {
        int shards = Math.max(1, map.shards().size());
        int total = Math.max(wanted, shards);
        int most = (total + shards - 1) / shards;
        Map<ShardId, Integer> perShard = new HashMap<>();
        List<String> names = new ArrayList<>();
        for (int i = 0; names.size() < total && i < MOST_TRIES; i++) {
            String name = letter + i;
            Token token = KeyHash.token(key.apply(name).toByteArray());
            ShardRecord shard = map.shardFor(token);
            if (shard != null && names.size() % 2 == 0 && !isInLowerHalf(token, shard.range())) {
                continue;
            }
            if (shard == null || perShard.merge(shard.id(), 1, Integer::sum) <= most) {
                names.add(name);
            }
        }
        return List.copyOf(names);
    }

    private static boolean isInLowerHalf(Token token, TokenRange range) {
        return new TokenRange(range.startExclusive(), token).fraction() < range.fraction() / 2;
    }

    /** Text of a value. */
    public static String text(Bytes value) {
        return new String(value.toByteArray(), StandardCharsets.UTF_8);
    }
}
