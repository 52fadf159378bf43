package io.ringkv.support.time;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The time of day that most servers agree on, for wall-clock deadlines. It is this machine's time, unless the other
 * clocks outvote it. Thread-safe.
 *
 * <p>Invariant: while the clocks of a minority are wrong, {@link #agreedMillis} is right or empty. A peer's last
 * reading advances with the monotonic clock, so a jump of this machine's clock is outvoted at once, also by a peer that
 * has stopped since.
 */
public final class MajorityClock implements InstantSource {
    /** Covers the error of a reading, which is half its round trip. */
    public static final long TOLERANCE_MILLIS = 1_000;

    /**
     * Two halves of the clocks may differ by this much, so that a slight drift does not stop expiry while a node is
     * away.
     */
    private static final long TIE_MILLIS_MAX = 5_000;

    private final InstantSource own;
    private final NanoClock monotonic;

    /** Each peer's time of day minus the monotonic clock. */
    private final Map<ServerId, Long> readings = new HashMap<>();

    private final Set<ServerId> unreachable = new HashSet<>();
    private Set<ServerId> peers = Set.of();
    private boolean needsPeer = true;
    private volatile Votes votes = new Votes(new long[0], 1, false);

    /**
     * @param offsets the readings in ascending order
     * @param majority of the clocks that are known or may still answer, with this machine's
     */
    private record Votes(long[] offsets, int majority, boolean areEnough) {
        /** The latest time that a majority has reached. */
        long earliest(long ownOffset) {
            return ranked(Math.max(0, offsets.length + 1 - majority), ownOffset);
        }

        /** The earliest time that a majority has not passed. */
        long latest(long ownOffset) {
            return ranked(Math.min(offsets.length, majority - 1), ownOffset);
        }

        private long ranked(int rank, long ownOffset) {
            long atLeast = rank == 0 ? ownOffset : Math.max(ownOffset, offsets[rank - 1]);
            return rank == offsets.length ? atLeast : Math.min(atLeast, offsets[rank]);
        }
    }

    /** A clock that has no agreed time until it knows its peers. */
    public MajorityClock(InstantSource own, NanoClock monotonic) {
        this.own = own;
        this.monotonic = monotonic;
    }

    /** A clock without peers, which decides by itself. */
    public static MajorityClock alone(InstantSource own) {
        MajorityClock clock = new MajorityClock(own, () -> 0);
        clock.setPeers(Set.of(), false);
        return clock;
    }

    /** Names the servers that vote. If one is needed, this server does not decide by itself when none is reachable. */
    public synchronized void setPeers(Set<ServerId> servers, boolean isOneNeeded) {
        peers = Set.copyOf(servers);
        needsPeer = isOneNeeded;
        readings.keySet().retainAll(peers);
        unreachable.retainAll(peers);
        count();
    }

    /**
     * Takes a peer's answer, unless it was too slow to be precise.
     *
     * @param peerMillis its own time of day
     * @param sentNanos when it was asked, by the monotonic clock
     */
    public synchronized void answered(ServerId peer, long peerMillis, long sentNanos) {
        long sentMillis = TimeUnit.NANOSECONDS.toMillis(sentNanos);
        long errorMillis = (monotonicMillis() - sentMillis) / 2;
        if (peers.contains(peer) && errorMillis <= TOLERANCE_MILLIS) {
            readings.put(peer, peerMillis - sentMillis - errorMillis);
            unreachable.remove(peer);
            count();
        }
    }

    /** Stops waiting for the first answer of a peer. A shard may have its majority although most peers are away. */
    public synchronized void failed(ServerId peer) {
        if (peers.contains(peer) && !readings.containsKey(peer) && unreachable.add(peer)) {
            count();
        }
    }

    private void count() {
        long[] offsets =
                readings.values().stream().mapToLong(Long::longValue).sorted().toArray();
        int known = offsets.length + 1;
        int awaited = peers.size() - readings.size() - unreachable.size();
        int majority = (known + awaited) / 2 + 1;
        votes = new Votes(offsets, majority, known >= majority && !(needsPeer && readings.isEmpty()));
    }

    /** Milliseconds since 1970; empty if too few clocks are known, or if they contradict each other. */
    public OptionalLong agreedMillis() {
        Votes known = votes;
        long base = monotonicMillis();
        long offset = own.millis() - base;
        long earliest = known.earliest(offset);
        if (!known.areEnough || known.latest(offset) - earliest > TIE_MILLIS_MAX) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(base + (Math.abs(offset - earliest) <= TOLERANCE_MILLIS ? offset : earliest));
    }

    /** The agreed time. Without one it is the latest candidate, so that a deadline that counts from it is not early. */
    @Override
    public long millis() {
        return agreedMillis().orElseGet(() -> {
            long base = monotonicMillis();
            return base + votes.latest(own.millis() - base);
        });
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    /** How far this machine's clock is ahead of the majority's, or in a tie of the other half's. */
    public long aheadMillis() {
        Votes known = votes;
        long offset = own.millis() - monotonicMillis();
        return offset - (offset > known.earliest(offset) ? known.earliest(offset) : known.latest(offset));
    }

    private long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(monotonic.nanos());
    }
}
