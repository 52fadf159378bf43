package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.ibm.etcd.api.HashKVRequest;
import com.ibm.etcd.api.HashKVResponse;
import com.ibm.etcd.api.HashRequest;
import com.ibm.etcd.api.HashResponse;
import com.ibm.etcd.api.SnapshotResponse;
import io.grpc.Status;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.KeyspaceAccess;
import io.ringkv.etcd.snapshot.SnapshotWriter;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.User;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;

/**
 * Snapshot, Hash and HashKV. Each reads a whole keyspace at one revision and sorts it on the disk, so it runs on a
 * thread of its own, and reaches its call only through the call's event loop. Thread-safe.
 */
public final class SnapshotMethods implements AutoCloseable {
    /** Further calls wait. The number bounds the load on the disk, and lets small keyspaces pass a large one. */
    private static final int THREADS = 8;

    private static final int CHUNK_BYTES = 256 << 10;

    /** A page of a range with one large value, in the forms that it takes on its way. */
    private static final int PAGE_BYTES = 4 << 20;

    private final SortedSpool.Disk disk;
    private final ExecutorService threads = Threads.elasticPool(THREADS, "etcd-snapshot");

    /** A keyspace runs one call of each method at a time, so that its slow clients cannot occupy all threads. */
    private final SerialJobs jobs = new SerialJobs(threads);

    public SnapshotMethods(SortedSpool.Disk disk) {
        this.disk = disk;
    }

    EtcdCall.Handler snapshot(EtcdCall call) {
        return request -> run(call, 0, (job, content) -> {
            job.copyDeletions(content);
            byte[] hash = content.write(job.users(), bytes -> new Download(job, bytes));
            job.send(hash, 0);
            return job.await(job.sending);
        });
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
        return jobs.submit(
                        call.access().keyspace() + call.access().action(), () -> job.run(revision, result), job.ended)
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
                KeyspaceRecord keyspace = await(onLoop(() -> call.reads().describe()));
                long sortBytes = keyspace.getDataBytes()
                        + keyspace.getHistoryBytes()
                        + keyspace.getKeys() * SortedSpool.RECORD_BYTES;
                await(onLoop(() -> {
                    RevisionPin.keep(call, keyspace.getId(), revision, () -> !hasCopied);
                    return call.awaitMemory(4L * CHUNK_BYTES
                            + Math.min(sortBytes, SortedSpool.RUN_BYTES + PAGE_BYTES)
                            + Math.min(sortBytes, 4L * keyspace.getLimits().getRequestBytes())
                            + keyspace.getLeases() * SortedSpool.RECORD_BYTES);
                }));
                try (SnapshotWriter content = new SnapshotWriter(
                        revision, new SortedSpool(disk, SortedSpool.RUN_BYTES), this::requireCaller)) {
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

        private void copy(long id, long revision, SnapshotWriter content) throws IOException {
            for (KeyspacePager pages : KeyspacePager.ofContent(this::readPage, id, revision)) {
                while (pages.hasNext()) {
                    for (Entry entry : await(pages.next()).getEntriesList()) {
                        if (entry.getKey().isEmpty()) {
                            content.addLease(KeyspaceMessages.leaseId(entry.getLease()), entry.getVersion());
                        } else {
                            content.addKey(RangeReader.keyValueOf(entry));
                        }
                    }
                }
            }
        }

        /**
         * Adds what the snapshot's revision has deleted. It does not wait for a sweep that is still moving those keys.
         */
        void copyDeletions(SnapshotWriter content) throws IOException {
            long revision = first.getRevision();
            KeyspaceReadOp.Changes.Builder all =
                    KeyspaceReadOp.Changes.newBuilder().setSpan(KeyspaceMessages.ALL_KEYS);
            ChangeCursor cursor = ChangeCursor.after(revision - 1);
            do {
                KeyspacePage page =
                        await(readPage(cursor.read(all)).exceptionally(compacted -> KeyspacePage.getDefaultInstance()));
                for (KeyspaceChange change : page.getChangesList()) {
                    if (change.getEntry().getModRevision() == revision
                            && change.getEntry().getVersion() == 0) {
                        content.addDeletion(change.getEntry().getKey());
                    }
                }
                cursor = ChangeCursor.after(page);
            } while (cursor.revision() < revision && cursor.isInsideRevision());
            if (cursor.revision() < revision) {
                content.addDeletion(ByteString.EMPTY);
            }
        }

        private void requireCaller() {
            if (ended.isDone()) {
                throw Status.CANCELLED.asRuntimeException();
            }
        }

        private CompletableFuture<KeyspacePage> readPage(KeyspaceReadOp.Builder read) {
            return onLoop(() ->
                    call.retryFor(RevisionPin.PAGE_TIMEOUT, () -> call.reads().read(read)));
        }

        private KeyspacePage read(KeyspaceReadOp.Builder read) throws IOException {
            return await(onLoop(() -> call.reads().read(read)));
        }

        /** The users, roles and protection for a snapshot, by the rules that this server enforces. */
        AccessRules users() throws IOException {
            KeyspaceAccess access = call.access();
            AccessRules.Builder users = new KeyspaceUsers(
                            access.keyspace(), access.client().policy().rulesOf(List.of("", access.keyspace())))
                    .forSnapshot(access.caller().claim().user());
            for (User.Builder user : users.getUsersBuilderList()) {
                if (user.hasPassword()) {
                    user.setPassword(await(access.client().server().passwords().forEtcd(user.getPassword())));
                }
            }
            return users.build();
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
