package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.RingKvException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads a few keys without pause, and looks at every answer: a value that nobody wrote was damaged, one
 * older than what was acknowledged before the read began was lost.
 *
 * <p>One thread writes, another reads; each number is written once, and grows per key.
 */
final class CheckedLoad implements AutoCloseable {
    private static final int KEYS = 200;
    private static final String PADDING = " of this key, and some more bytes to be damaged";
    private static final Pattern VALUE = Pattern.compile("(\\d{1,18})" + PADDING);
    private static final long END_MILLIS = 60_000;
    /** Some hundred operations a second: what matters is that there are always some under way. */
    private static final long PACE_NANOS = 2_000_000;

    private final BlockingRingKvClient client;
    /** Last number that was, or may have been, written to a key. */
    private final AtomicLongArray tried = new AtomicLongArray(KEYS);

    private final AtomicLongArray acknowledged = new AtomicLongArray(KEYS);
    private final Object pause = new Object();
    private final Thread writer;
    private final Thread reader;
    private volatile boolean ended;
    private volatile @Nullable String fault;
    private final LongAdder writes = new LongAdder();
    private final LongAdder reads = new LongAdder();

    CheckedLoad(BlockingRingKvClient client, long seed) {
        this.client = client;
        this.writer = new Thread(() -> write(new SplittableRandom(seed)), "checked-load-writer");
        this.reader = new Thread(() -> read(new SplittableRandom(seed + 1)), "checked-load-reader");
        writer.start();
        reader.start();
    }

    private void write(SplittableRandom random) {
        for (long number = 1; !ended; number++) {
            synchronized (pause) {
                int key = random.nextInt(KEYS);
                tried.set(key, number);
                try {
                    client.put(key(key), Bytes.utf8(number + PADDING));
                    acknowledged.set(key, number);
                    writes.increment();
                } catch (RingKvException e) {
                    // Perhaps written, perhaps not: both are right from now on.
                    continue;
                }
            }
            LockSupport.parkNanos(PACE_NANOS);
        }
    }

    private void read(SplittableRandom random) {
        while (!ended && fault == null) {
            check(random.nextInt(KEYS));
            LockSupport.parkNanos(PACE_NANOS);
        }
    }

    private void check(int key) {
        long least = acknowledged.get(key);
        String found;
        try {
            found = client.get(key(key)).value().map(Bytes::toUtf8).orElse("0" + PADDING);
        } catch (RingKvException e) {
            return;
        }
        reads.increment();
        Matcher matcher = VALUE.matcher(found);
        long number = matcher.matches() ? Long.parseLong(matcher.group(1)) : Long.MIN_VALUE;
        if (number < least || number > tried.get(key)) {
            fault = "key " + key + " was read as \"" + found + "\", after " + least + " had been acknowledged";
        }
    }

    /** Does something while nothing is written, then reads all keys. */
    void whileQuiet(Runnable action) {
        synchronized (pause) {
            action.run();
            for (int key = 0; key < KEYS; key++) {
                check(key);
            }
        }
    }

    /** The first wrong answer; null while there was none. */
    @Nullable
    String fault() {
        return fault;
    }

    long writes() {
        return writes.sum();
    }

    long reads() {
        return reads.sum();
    }

    @Override
    public void close() {
        ended = true;
        try {
            writer.join(END_MILLIS);
            reader.join(END_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key " + number);
    }
}
