package io.ringkv.auth;

import com.google.protobuf.TextFormat;
import io.ringkv.common.file.PrivateFiles;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.Span;
import io.ringkv.support.text.LogText;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends one JSON object per event to {@code audit.log} in the data directory, and rotates that file. No caller waits
 * for the disk. Events that are dropped are counted in the next line. Thread-safe.
 *
 * <p>Invariant: a tenant has its own share of the files, of the queue and of each rate. What exceeds its share of the
 * files goes to {@code audit-excess.log}, so it rotates no entry of an admin or of another tenant away.
 */
final class AuditLog {
    static final String NAME = "audit.log";
    static final String EXCESS_NAME = "audit-excess.log";
    static final int QUEUED_MAX = 8_192;
    static final int REFUSALS_BURST = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final long REFUSAL_INTERVAL_MILLIS = 200;
    private static final int OLD_FILES = 7;
    private static final int OLD_EXCESS_FILES = 1;
    private static final int UNIT_BYTES = 256;
    private static final int TEXT_CHARS_MAX = 1_000;

    private final Path directory;
    private final long fileBytesMax;
    private final Executor writer;
    private final InstantSource wallClock;
    private final NanoClock clock;
    /** Keeps a flood of refusals from filling the queue, and from rotating the commands out of the files. */
    private final Allowances refusals = new Allowances(REFUSALS_BURST, REFUSAL_INTERVAL_MILLIS);

    /** The same for an application that deletes small ranges all the time. */
    private final Allowances smallDeletions = new Allowances(REFUSALS_BURST, REFUSAL_INTERVAL_MILLIS);

    /** 1 MiB, and then 360 KiB a day. */
    private final Allowances shares = new Allowances(4_096, 60_000);

    /** 8 MiB, and then 5 KiB a second. */
    private final Allowances excess = new Allowances(32_768, 50);

    private final AtomicInteger queued = new AtomicInteger();

    private long dropped;

    /** @param writer one thread with a queue of {@link #QUEUED_MAX} tasks */
    AuditLog(Path directory, long fileBytesMax, Executor writer, InstantSource wallClock, NanoClock clock) {
        this.directory = directory;
        this.fileBytesMax = fileBytesMax;
        this.writer = writer;
        this.wallClock = wallClock;
        this.clock = clock;
    }

    /**
     * Who did what from where.
     *
     * @param via the member that forwarded the request; empty if none did
     * @param tenant whose share the event uses; empty for the cluster
     */
    record Event(String event, String user, String from, String via, String action, String result, String tenant) {
        Event with(String otherAction, String otherResult) {
            return new Event(event, user, from, via, otherAction, otherResult, tenant);
        }
    }

    synchronized void refusal(Event event) {
        addWithin(refusals, event);
    }

    /**
     * Logs the deletion of a range, unless it had no keys.
     *
     * @param where its action identifies the deletion
     * @param keys empty if their number is unknown
     */
    synchronized void deletion(Event where, Span range, OptionalLong keys) {
        String count = keys.isEmpty() ? "the keys" : keys.getAsLong() + (keys.getAsLong() == 1 ? " key" : " keys");
        // The bounds come last, because a long action is cut off.
        Event event = where.with(
                "delete " + count + " " + where.action + " from '" + TextFormat.escapeBytes(range.start()) + "' to "
                        + (range.end().isEmpty() ? "the end" : "'" + TextFormat.escapeBytes(range.end()) + "'"),
                where.result);
        if (keys.orElse(0) >= Limits.LARGE_DELETION_KEYS) {
            add(event, false);
        } else if (keys.orElse(1) > 0) {
            addWithin(smallDeletions, event);
        }
    }

    private void addWithin(Allowances rate, Event event) {
        if (rate.tryTake(event.tenant, 1, clock.nanos())) {
            add(event, false);
        } else {
            dropped++;
        }
    }

    synchronized void command(Event event) {
        add(event, true);
    }

    /** Reports the events that were dropped since the last line, if any. */
    synchronized void reportDropped() {
        if (dropped > 0) {
            add(new Event("dropped", "", "", "", "", "", ""), false);
        }
    }

    private void add(Event event, boolean syncs) {
        String line = lineOf(event);
        int units = line.length() / UNIT_BYTES + 1;
        long now = clock.nanos();
        if (event.tenant.isEmpty() || (queued.get() < QUEUED_MAX / 2 && shares.tryTake(event.tenant, units, now))) {
            write(NAME, dropped == 0 ? line + "}\n" : line + ",\"dropped\":" + dropped + "}\n", syncs);
        } else if (queued.get() < QUEUED_MAX / 4 && excess.tryTake(event.tenant, units, now)) {
            write(EXCESS_NAME, line + "}\n", false);
        } else {
            dropped++;
        }
    }

    /** The JSON object without its closing brace. */
    private String lineOf(Event event) {
        return "{\"time\":" + quote(wallClock.instant().toString()) + ",\"event\":" + quote(event.event)
                + ",\"user\":" + quote(event.user) + ",\"from\":" + quote(event.from) + ",\"via\":" + quote(event.via)
                + ",\"action\":" + quote(event.action) + ",\"result\":" + quote(event.result);
    }

    private void write(String name, String line, boolean syncs) {
        queued.incrementAndGet();
        try {
            writer.execute(() -> {
                queued.decrementAndGet();
                append(name, line, syncs);
            });
            dropped = name.equals(NAME) ? 0 : dropped;
        } catch (RejectedExecutionException e) {
            queued.decrementAndGet();
            dropped++;
        }
    }

    private static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        text.chars()
                .limit(TEXT_CHARS_MAX)
                .forEach(c -> quoted.append(
                        c < ' ' || c > '~'
                                ? "\\u" + HexFormat.of().toHexDigits((char) c)
                                : (c == '"' || c == '\\' ? "\\" : "") + (char) c));
        return quoted.append('"').toString();
    }

    /** Opens the file for each line, so that a log shipper may move it away. */
    private void append(String name, String line, boolean syncs) {
        Path file = directory.resolve(name);
        try {
            if (Files.exists(file) && Files.size(file) + line.length() > fileBytesMax) {
                rotate(name, name.equals(NAME) ? OLD_FILES : OLD_EXCESS_FILES);
            }
            try (FileChannel channel = PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
                Channels.newOutputStream(channel).write(line.getBytes(StandardCharsets.US_ASCII));
                if (syncs) {
                    channel.force(false);
                }
            }
        } catch (IOException e) {
            LOG.warn("event=audit-not-written reason=\"{}\" line=\"{}\"", e, LogText.escape(line.strip()));
        }
    }

    private void rotate(String name, int oldFiles) throws IOException {
        for (int number = oldFiles; number > 0; number--) {
            Path newer = directory.resolve(number == 1 ? name : name + "." + (number - 1));
            if (Files.exists(newer)) {
                Files.move(newer, directory.resolve(name + "." + number), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }
}
