package io.ringkv.lab.run;

import io.ringkv.testing.lab.check.Verdict;
import java.util.List;
import java.util.Objects;

/**
 * The result of comparing the replicas of each shard. Immutable.
 *
 * @param verdict VIOLATED if two had different states after the same entry of their log, at any time, or voters changed
 *     against the rules; UNKNOWN if not all of them could be compared after the end
 * @param sentence the finding in words
 * @param differences each pair that differed, and each rule that was broken; the first ones if there are many
 * @param shards where and when all replicas agreed
 */
public record ReplicaFindings(Verdict verdict, String sentence, List<String> differences, List<Agreement> shards) {
    /** Copies the lists. */
    public ReplicaFindings {
        Objects.requireNonNull(verdict, "verdict");
        Objects.requireNonNull(sentence, "sentence");
        differences = List.copyOf(differences);
        shards = List.copyOf(shards);
    }

    /**
     * All replicas of a shard had the same state after the same entry.
     *
     * @param shard number of the shard
     * @param index of the entry in the shard's log
     * @param digest of the state, in hexadecimal digits
     * @param millis after the load and the last fault, when the last of them had said so
     */
    public record Agreement(int shard, long index, String digest, double millis) {}

    /** How long it took until all replicas of all shards agreed, in milliseconds; 0 if there are none. */
    public double convergedMillis() {
        return shards.stream().mapToDouble(Agreement::millis).max().orElse(0);
    }
}
