package io.ringkv.etcd.api;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.ibm.etcd.api.HashKVRequest;
import com.ibm.etcd.api.HashKVResponse;
import com.ibm.etcd.api.HashRequest;
import com.ibm.etcd.api.HashResponse;
import com.ibm.etcd.api.SnapshotResponse;
import io.grpc.Status;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import io.ringkv.etcd.snapshot.SnapshotWriter;
import io.ringkv.etcd.snapshot.SortedSpool;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Snapshot, Hash and HashKV. Each reads a whole keyspace at one revision and sorts it on the disk, so it runs on a thread of its own, and
 * reaches its call only through the call's event loop. Thread-safe.
 */
public final class SnapshotMethods implements AutoCloseable {
    /** Further calls wait. The number bounds the load on the disk, and lets small keyspaces pass a large one. */
    private static final int THREADS = 8;

    private static final int CHUNK_BYTES = 256 << 10;

    /** A page of a range with one large value, in the forms that it takes on its way. */
    private static final int PAGE_BYTES = 4 << 20;

    /** With timeouts of some seconds each, a long read outlasts an election. */
    private static final int ATTEMPTS = 3;

    /** A pin lasts a minute, so several renewals may fail. */
    private static final int PIN_RENEWAL_MILLIS = 10_000;

    private final SortedSpool.Disk disk;
    private final ExecutorService threads = Threads.elasticPool(THREADS, "etcd-snapshot");

    /** A keyspace runs one call of each method at a time, so that its slow clients cannot occupy all threads. */
    private final Map<String, Executor> queues = new ConcurrentHashMap<>();

    public SnapshotMethods(SortedSpool.Disk disk) {
        this.disk = disk;
    }

    Method.Handler snapshot(EtcdCall call) {
        AtomicBoolean hasRequest = new AtomicBoolean();
        return request -> {
            if (hasRequest.getAndSet(true)) {
                throw EtcdError.other(Status.INVALID_ARGUMENT, "the method takes only one request");
            }
            return run(call, 0, (job, content) -> {
                byte[] hash = content.write(bytes -> new Download(job, bytes));
                job.send(hash, 0);
                return job.await(job.sending);
            });
        };
    }

    CompletableFuture<HashKVResponse> hashKv(EtcdCall call, HashKVRequest request) {
        return run(
                call,
                Math.max(0, request.getRevision()),
                (job, content) -> HashKVResponse.newBuilder()
                        .setHeader(call.header(job.first.getRevision()))
                        .setCompactRevision(job.first.getCompacted())
                        .setHash(content.keysHash())
                        .build());
    }

    CompletableFuture<HashResponse> hash(EtcdCall call, HashRequest request) {
        return run(
                call,
                0,
                (job, content) -> HashResponse.newBuilder()
                        .setHeader(call.header(job.first.getRevision()))
                        .setHash(content.fullHash())
                        .build());
    }

    private interface Result<T> {
        T of(Job job, SnapshotWriter content) throws IOException;
    }

    /** Completes on the call's event loop. */
    private <T> CompletableFuture<T> run(EtcdCall call, long revision, Result<T> result) {
        call.access().requireRoot();
        Job job = new Job(call);
        Executor queue = queues.computeIfAbsent(
                call.access().keyspace() + call.access().action(),
                first -> MoreExecutors.newSequentialExecutor(threads));
        return CompletableFuture.supplyAsync(() -> job.run(revision, result), queue)
                .whenCompleteAsync((done, failure) -> {}, job.loop);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private final class Job {
        private final EtcdCall call;
        private final Executor loop;
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        private KeyspacePage first = KeyspacePage.getDefaultInstance();
        private CompletableFuture<?> sending = CompletableFuture.allOf();

        private volatile boolean hasCopied;

        Job(EtcdCall call) {
            this.call = call;
            this.loop = call.access().client().loop();
            call.endListeners().add(() -> ended.complete(true));
        }

        <T> T run(long wanted, Result<T> result) {
            try {
                first = read(KeyspaceReadOp.newBuilder().setRevision(wanted));
                long revision = wanted == 0 ? first.getRevision() : wanted;
                KeyspaceRecord keyspace =
                        read(KeyspaceReadOp.newBuilder().setDescribe(true)).getKeyspaces(0);
                long sortBytes = keyspace.getDataBytes()
                        + keyspace.getHistoryBytes()
                        + keyspace.getKeys() * SortedSpool.RECORD_BYTES;
                await(onLoop(() -> {
                    call.hold(4L * CHUNK_BYTES
                            + Math.min(sortBytes, SortedSpool.RUN_BYTES + PAGE_BYTES)
                            + Math.min(sortBytes, 4L * keyspace.getLimits().getRequestBytes())
                            + keyspace.getLeases() * SortedSpool.RECORD_BYTES);
                    keepPinned(keyspace.getId(), revision);
                    return CompletableFuture.allOf();
                }));
                try (SnapshotWriter content =
                        new SnapshotWriter(revision, new SortedSpool(disk, SortedSpool.RUN_BYTES))) {
                    // With the id, the read fails if the keyspace is deleted and created again.
                    copy(keyspace.getId(), revision, content);
                    hasCopied = true;
                    return result.of(this, content);
                }
            } catch (RingKvException noRoom) {
                throw EtcdError.other(Status.RESOURCE_EXHAUSTED, String.valueOf(noRoom.getMessage()));
            } catch (IOException e) {
                throw EtcdError.other(Status.INTERNAL, "cannot sort the keyspace in " + disk.directory() + ": " + e);
            }
        }

        /** Failures are ignored: without the pin, as below feature level 4, the copy fails only if its revision is compacted. */
        private void keepPinned(long id, long revision) {
            if (!hasCopied && !call.hasEnded()) {
                var unusedPin = call.keyspace()
                        .administer(id, KeyspaceAdminOp.newBuilder().setPin(revision));
                var unusedRenewal = call.pause(PIN_RENEWAL_MILLIS).thenRun(() -> keepPinned(id, revision));
            }
        }

        private void copy(long id, long revision, SnapshotWriter content) throws IOException {
            KeyspaceReadOp.Builder read =
                    KeyspaceReadOp.newBuilder().setId(id).setRevision(revision).setContinued(true);
            readPages(
                    read::setLeases,
                    lease -> content.addLease(KeyspaceMessages.leaseId(lease.getLease()), lease.getVersion()));
            readPages(
                    start -> read.setRange(KeyspaceReadOp.Range.newBuilder()
                            .setSpan(KeyspaceMessages.span(start, KeyspaceMessages.ZERO))
                            .setLimit(Integer.MAX_VALUE)),
                    key -> content.addKey(RangeReader.keyValueOf(key)));
        }

        private void readPages(Function<ByteString, KeyspaceReadOp.Builder> pageFrom, Entries entries)
                throws IOException {
            ByteString start = KeyspaceMessages.ZERO;
            while (!start.isEmpty()) {
                KeyspacePage page = read(pageFrom.apply(start));
                for (Entry entry : page.getEntriesList()) {
                    entries.accept(entry);
                }
                start = page.getNext();
            }
        }

        private KeyspacePage read(KeyspaceReadOp.Builder read) throws IOException {
            for (int attempt = 1; ; attempt++) {
                try {
                    return await(onLoop(() -> call.keyspace().read(read)));
                } catch (RuntimeException e) {
                    if (attempt == ATTEMPTS || !read.getContinued() || !EtcdError.isTemporary(e)) {
                        throw e;
                    }
                }
            }
        }

        /** Waits until the previous chunk has left, so that a slow client holds two chunks. */
        void send(byte[] chunk, long remainingBytes) throws IOException {
            await(sending);
            sending = onLoop(() -> call.sendHeld(SnapshotResponse.newBuilder()
                    .setRemainingBytes(remainingBytes)
                    .setBlob(UnsafeByteOperations.unsafeWrap(chunk))
                    .build()));
        }

        /** Takes the next step, unless the client has left or lost its right. */
        private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> step) {
            return CompletableFuture.allOf()
                    .thenComposeAsync(
                            now -> {
                                if (call.hasEnded()) {
                                    throw Status.CANCELLED.asRuntimeException();
                                }
                                call.access().requireRoot();
                                return step.get();
                            },
                            loop);
        }

        <T> T await(CompletableFuture<T> step) throws IOException {
            try {
                CompletableFuture.anyOf(step, ended).get();
            } catch (ExecutionException e) {
                throw EtcdError.statusOf(e).asRuntimeException();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the server is stopping");
            }
            if (!step.isDone()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return step.join();
        }
    }

    private interface Entries {
        void accept(Entry entry) throws IOException;
    }

    /** Cuts the database into replies. */
    private static final class Download extends OutputStream {
        private final Job job;
        private long remainingBytes;
        private byte[] chunk = new byte[0];
        private int filled;

        Download(Job job, long bytes) {
            this.job = job;
            this.remainingBytes = bytes;
        }

        @Override
        public void write(int octet) throws IOException {
            write(new byte[] {(byte) octet});
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                if (filled == chunk.length) {
                    chunk = new byte[(int) Math.min(CHUNK_BYTES, remainingBytes)];
                    filled = 0;
                }
                int part = Math.min(length - done, chunk.length - filled);
                System.arraycopy(bytes, offset + done, chunk, filled, part);
                filled += part;
                done += part;
                if (filled == chunk.length) {
                    remainingBytes -= filled;
                    job.send(chunk, remainingBytes);
                }
            }
        }
    }
}
