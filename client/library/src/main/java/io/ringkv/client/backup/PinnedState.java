package io.ringkv.client.backup;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ScanOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A cut with the users and keyspaces that the cluster had then. It can be read until the cut is closed. Thread-safe.
 */
public final class PinnedState {
    private final Shards shards;
    private final Duration timeout;
    private final Cut cut;
    private final AccessRules users;
    private final List<KeyspaceRecord> keyspaces;
    private final List<String> closedMirrors;
    private final Map<KeySource, Long> revisions;

    /**
     * @param closedMirrors the names of the mirrors that had no readable state at the cut
     * @param revisions of all shards, and then of all keyspaces
     */
    public PinnedState(
            Shards shards,
            Duration timeout,
            Cut cut,
            AccessRules users,
            List<KeyspaceRecord> keyspaces,
            List<String> closedMirrors,
            Map<KeySource, Long> revisions) {
        this.shards = shards;
        this.timeout = timeout;
        this.cut = cut;
        this.users = users;
        this.keyspaces = keyspaces;
        this.closedMirrors = closedMirrors;
        this.revisions = revisions;
    }

    Shards shards() {
        return shards;
    }

    Duration timeout() {
        return timeout;
    }

    public Cut cut() {
        return cut;
    }

    public AccessRules users() {
        return users;
    }

    public List<KeyspaceRecord> keyspaces() {
        return keyspaces;
    }

    public Map<KeySource, Long> revisions() {
        return revisions;
    }

    /**
     * Fails with {@code CONDITION_FAILED} if the users or the ranges have changed around the cut, or a keyspace has
     * failed over.
     */
    public static PinnedState take(Shards shards, Duration timeout, Supplier<Cut> cutting) {
        AccessRules users = shards.users(timeout);
        Cut cut = cutting.get();
        try {
            if (!ofCluster(shards.users(timeout)).equals(ofCluster(users))) {
                throw new RingKvException(ErrorCode.CONDITION_FAILED, "Users or roles changed during the cut");
            }
            List<String> closed = new ArrayList<>();
            List<KeyspaceRecord> keyspaces = List.copyOf(cut.keyspaces(closed::add));
            Map<KeySource, Long> revisions = new LinkedHashMap<>();
            cut.points().forEach(point -> revisions.put(KeySource.of(point.range()), point.revision()));
            keyspaces.forEach(keyspace -> revisions.put(KeySource.of(keyspace), keyspace.getRevision()));
            return new PinnedState(
                    shards,
                    timeout,
                    cut,
                    users,
                    keyspaces,
                    List.copyOf(closed),
                    Collections.unmodifiableMap(revisions));
        } catch (RuntimeException e) {
            cut.close();
            throw e instanceof RingKvException refusal && refusal.code() == ErrorCode.RANGE_CHANGED
                    ? new RingKvException(ErrorCode.CONDITION_FAILED, "A shard was split right after the cut", e)
                    : e;
        }
    }

    /**
     * Leaves out the users and roles of keyspaces. A tenant that kept changing them could otherwise prevent every
     * backup.
     */
    private static List<Object> ofCluster(AccessRules rules) {
        return List.of(
                rules.getEnabled(),
                rules.getUsersList().stream()
                        .filter(user -> !user.getName().contains("/"))
                        .toList(),
                rules.getRolesList().stream()
                        .filter(role -> !role.getName().contains("/"))
                        .toList());
    }

    /**
     * The keyspaces that a backup of this state lacks.
     *
     * @param vanished whether one of its keyspaces was deleted, or got other keys, before it had been read
     */
    public LeftOut leftOut(Predicate<KeyspaceRecord> vanished) {
        List<KeyspaceRecord> unread = keyspaces.stream().filter(vanished).toList();
        return new LeftOut(
                withClosed(unread.stream()), withClosed(unread.stream().filter(KeyspaceRecord::hasMirror)));
    }

    /**
     * The names of such keyspaces, and of the mirrors among them. Those may still exist, so the backup is incomplete.
     */
    public record LeftOut(List<String> keyspaces, List<String> mirrors) {}

    private List<String> withClosed(Stream<KeyspaceRecord> unread) {
        return Stream.concat(unread.map(KeyspaceRecord::getName), closedMirrors.stream())
                .toList();
    }

    /** The entries above a key, in key order. The source may be that of an earlier cut. */
    public Iterator<Entry> scan(KeySource source, ByteString after) {
        return scan(source, after, () -> {});
    }

    /**
     * The same for a cut that may {@linkplain Cut#takeForArchive pin only the feeds}.
     *
     * @param onLater runs when native keys were read in a later state than that of the cut
     */
    public Iterator<Entry> scan(KeySource source, ByteString after, Runnable onLater) {
        return Iterators.filter(
                source.isNative()
                        ? cut.scan(
                                List.of(source.range()),
                                ScanOp.newBuilder().setStart(after).setBackground(true),
                                onLater)
                        : scanKeyspace(source, after),
                entry -> !entry.getKey().equals(after));
    }

    private Iterator<Entry> scanKeyspace(KeySource source, ByteString start) {
        KeyspaceCalls calls = shards.keyspace(source.keyspace(), timeout);
        Long revision = revisions.get(source);
        if (revision == null) {
            throw calls.notFound();
        }
        return entries(KeyspacePager.ofKeys(
                read -> calls.read(read.setBackground(true)),
                source.id(),
                revision,
                start.isEmpty() ? KeyspaceMessages.ZERO : start));
    }

    /** The present leases of a keyspace, because leases have no history. */
    public Iterator<Entry> leases(KeySource source) {
        return source.isNative()
                ? Collections.emptyIterator()
                : entries(KeyspacePager.ofLeases(shards.keyspace(source.keyspace(), timeout)::read, source.id(), 0));
    }

    private static Iterator<Entry> entries(KeyspacePager pages) {
        return Iterators.concat(new Iterator<Iterator<Entry>>() {
            @Override
            public boolean hasNext() {
                return pages.hasNext();
            }

            @Override
            public Iterator<Entry> next() {
                return Waits.result(pages.next()).getEntriesList().iterator();
            }
        });
    }
}
