package io.ringkv.shardlog;

/**
 * The header of a log entry.
 *
 * @param level level of semantics the proposer knew to be in force
 * @param shard number of the shard, 1 or more
 * @param incarnation the shard's incarnation
 * @param rangeEpoch range epoch at the proposer
 * @param shardTimeMillis shard time at the proposer; apply keeps the maximum
 * @param wallTimeMillis wall clock at the proposer, which only wall-clock deadlines use
 * @param proposer id of the server that proposed the entry, for diagnostics only
 */
public record EntryHeader(
        int level,
        int shard,
        int incarnation,
        long rangeEpoch,
        long shardTimeMillis,
        long wallTimeMillis,
        long proposer) {}
