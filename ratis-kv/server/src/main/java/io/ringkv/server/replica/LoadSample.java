package io.ringkv.server.replica;

import com.google.protobuf.ByteString;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.ShardLoad;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts a replica's requests and keeps a few of their keys, so that the manager can tell whether a split would help.
 */
public final class LoadSample {
    /** A prime, so that a client that cycles through a few keys is not always sampled at the same one. */
    private static final int EVERY = 31;

    private static final int SAMPLES = 128;
    private static final int KEY_BYTES_MAX = 64;

    private record Sample(Token token, ByteString key) {}

    private final RequestSchedule schedule = new RequestSchedule();
    private final AtomicLong requests = new AtomicLong();
    private final Deque<Sample> samples = new ArrayDeque<>();

    /** When the keyspaces that have a limit may send their next requests. */
    public RequestSchedule schedule() {
        return schedule;
    }

    /** Counts a request, and returns whether to {@link #add} one of its keys. */
    public boolean count() {
        return requests.incrementAndGet() % EVERY == 0;
    }

    public synchronized void add(Token token, byte[] key) {
        if (samples.size() == SAMPLES) {
            samples.removeFirst();
        }
        samples.addLast(new Sample(token, ByteString.copyFrom(key, 0, Math.min(key.length, KEY_BYTES_MAX))));
    }

    synchronized ShardLoad report(TokenRange range) {
        ShardLoad.Builder load = ShardLoad.newBuilder().setRequests(requests.get());
        samples.removeIf(sample -> !range.contains(sample.token));
        if (samples.size() < SAMPLES / 2) {
            return load.build();
        }
        List<Sample> sorted = new ArrayList<>(samples);
        sorted.sort(Comparator.comparing(
                sample -> sample.token.bits() - range.startExclusive().bits() - 1, Long::compareUnsigned));
        int longest = 0;
        for (int from = 0, to = 1; to <= sorted.size(); to++) {
            from = sorted.get(to - 1).token.equals(sorted.get(from).token) ? from : to - 1;
            if (to - from > longest) {
                longest = to - from;
                load.setHotKey(sorted.get(from).key);
            }
        }
        return load.setMedianToken(sorted.get((sorted.size() - 1) / 2).token.bits())
                .setHotPercent(100 * longest / sorted.size())
                .build();
    }
}
