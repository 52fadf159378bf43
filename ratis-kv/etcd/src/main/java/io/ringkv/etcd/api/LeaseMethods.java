package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrantResponse;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseKeepAliveResponse;
import com.ibm.etcd.api.LeaseLeasesRequest;
import com.ibm.etcd.api.LeaseLeasesResponse;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseRevokeResponse;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.LeaseTimeToLiveResponse;
import io.grpc.Status;
import io.ringkv.admission.Admission;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.fairness.FreshLeases;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * etcd's Lease service. A user who may not write all keys can use another's lease only if it may write the keys of that
 * lease, as in etcd. Unlike there, such a user's lease is also its own while it has no keys.
 */
final class LeaseMethods {
    private LeaseMethods() {}

    static CompletableFuture<LeaseGrantResponse> grant(EtcdCall call, LeaseGrantRequest request) {
        EtcdError.TTL_TOO_LARGE.throwIf(request.getTTL() > KeyspaceMessages.MAX_LEASE_SECONDS);
        long ttl = Math.max(KeyspaceMessages.MIN_LEASE_SECONDS, request.getTTL());
        long id = request.getID() != 0 ? request.getID() : call.keyspace().newLeaseId();
        return call.write(KeyspaceWriteOp.newBuilder()
                        .setGrant(KeyspaceWriteOp.Grant.newBuilder()
                                .setLease(id)
                                .setTtlSeconds(ttl)
                                .setOwner(
                                        mayUseAll(call)
                                                ? 0
                                                : call.access().caller().tag())))
                .thenApply(reply -> LeaseGrantResponse.newBuilder()
                        .setHeader(call.header(reply.getNumber()))
                        .setID(id)
                        .setTTL(ttl)
                        .build());
    }

    private static boolean mayUseAll(EtcdCall call) {
        return call.access().mayWrite(KeyspaceMessages.ALL_KEYS);
    }

    /** Fails unless the caller may renew the lease and attach keys to it. A lease that does not exist passes. */
    static CompletableFuture<?> requireUsable(EtcdCall call, long id) {
        return mayUseAll(call)
                ? CompletableFuture.allOf()
                : call.reads()
                        .read(KeyspaceReadOp.newBuilder()
                                .setLease(KeyspaceReadOp.Lease.newBuilder().setId(id)))
                        .thenCompose(page ->
                                page.getLeaseOwner() == call.access().caller().tag()
                                        ? CompletableFuture.allOf()
                                        : requireKeys(call, id));
    }

    private static CompletableFuture<Void> requireKeys(EtcdCall call, long id) {
        boolean[] hasKeys = {false};
        return visitKeys(call, id, key -> {
                    hasKeys[0] = true;
                    call.access().requireWrite(key);
                })
                .thenAccept(page -> {
                    if (!hasKeys[0]
                            && page.getLeaseOwner() != 0
                            && page.getLeaseOwner() != call.access().caller().tag()) {
                        throw call.access().denied("the ownership of lease " + Long.toHexString(id));
                    }
                });
    }

    static CompletableFuture<LeaseRevokeResponse> revoke(EtcdCall call, LeaseRevokeRequest request) {
        CompletableFuture<?> allowed = mayUseAll(call) ? CompletableFuture.allOf() : requireKeys(call, request.getID());
        return allowed.thenCompose(
                        checked -> call.write(KeyspaceWriteOp.newBuilder().setRevoke(request.getID())))
                .thenApply(reply -> LeaseRevokeResponse.newBuilder()
                        .setHeader(call.header(reply.getNumber()))
                        .build());
    }

    /** Renews concurrently, and answers in the order of the requests. */
    static EtcdCall.Handler keepAlive(EtcdCall call) {
        return new EtcdCall.Handler() {
            private CompletableFuture<?> last = CompletableFuture.allOf();

            @Override
            public CompletableFuture<?> handle(Message request) {
                long id = ((LeaseKeepAliveRequest) request).getID();
                last = last.thenAcceptBoth(renewInTurn(call, id), (earlier, reply) -> call.send(reply.build()));
                return last;
            }
        };
    }

    /** Beside other keyspaces, a renewal waits for its keyspace's share if the lease does not need it yet. */
    private static CompletableFuture<LeaseKeepAliveResponse.Builder> renewInTurn(EtcdCall call, long id) {
        Admission admission = call.access().client().server().admission();
        long now = admission.clock().nanos();
        if (!admission.inPorts().isShared(now)) {
            return renewIfUsable(call, id);
        }
        FreshLeases fresh = admission.freshLeases();
        String keyspace = call.access().keyspace();
        CompletableFuture<?> turn =
                fresh.begin(keyspace, id, now) ? call.awaitEarlyRenewal() : CompletableFuture.allOf();
        return turn.thenCompose(due -> renewIfUsable(call, id)).thenApply(reply -> {
            if (reply.getTTL() > 0) {
                fresh.renewed(keyspace, id, reply.getTTL(), now);
            }
            return reply;
        });
    }

    private static CompletableFuture<LeaseKeepAliveResponse.Builder> renewIfUsable(EtcdCall call, long id) {
        return requireUsable(call, id).thenCompose(allowed -> renew(call, id));
    }

    private static CompletableFuture<LeaseKeepAliveResponse.Builder> renew(EtcdCall call, long id) {
        LeaseKeepAliveResponse.Builder answer =
                LeaseKeepAliveResponse.newBuilder().setID(id);
        return call.write(KeyspaceWriteOp.newBuilder().setRenew(id))
                .thenApply(reply -> answer.setHeader(call.header(reply.getNumber()))
                        .setTTL(KeyspaceCalls.body(Entry.parser(), reply).getVersion()))
                .exceptionallyCompose(failure -> Futures.hasCode(failure, ErrorCode.LEASE_ENDED)
                        ? call.keyspace()
                                .read(KeyspaceReadOp.newBuilder()
                                        .setLease(KeyspaceReadOp.Lease.newBuilder()
                                                .setId(id)))
                                .thenApply(page -> answer.setHeader(call.header(page.getRevision())))
                        : CompletableFuture.failedFuture(
                                // With this code, clients try another address.
                                Futures.hasCode(failure, ErrorCode.KEYSPACE_CORRUPT)
                                        ? EtcdError.other(
                                                Status.UNAVAILABLE,
                                                "the keyspace is fenced; renew the lease at its successor")
                                        : failure));
    }

    static CompletableFuture<LeaseTimeToLiveResponse> timeToLive(EtcdCall call, LeaseTimeToLiveRequest request) {
        LeaseTimeToLiveResponse.Builder answer =
                LeaseTimeToLiveResponse.newBuilder().setID(request.getID());
        CompletableFuture<KeyspacePage> found = request.getKeys()
                ? visitKeys(call, request.getID(), key -> {
                    call.access().requireRead(key);
                    answer.addKeys(call.keep(key).getStart());
                })
                : call.reads()
                        .read(KeyspaceReadOp.newBuilder()
                                .setLease(KeyspaceReadOp.Lease.newBuilder().setId(request.getID())));
        return found.thenApply(page -> (page.getEntriesCount() == 0
                        ? answer.clearKeys().setTTL(-1)
                        : answer.setGrantedTTL(page.getEntries(0).getVersion())
                                .setTTL(page.getEntries(0).getExpiresAt() / 1_000))
                .setHeader(call.header(page.getRevision()))
                .build());
    }

    /** Completes with the last page, whose first entry is the lease if it exists. */
    private static CompletableFuture<KeyspacePage> visitKeys(EtcdCall call, long id, Consumer<KeySpan> visitor) {
        KeyspacePager pages = new KeyspacePager(
                ByteString.EMPTY,
                from -> call.reads()
                        .read(KeyspaceReadOp.newBuilder()
                                .setLease(KeyspaceReadOp.Lease.newBuilder()
                                        .setId(id)
                                        .setKeysFrom(from))));
        return pages.forEach(page -> page.getEntriesList().stream()
                .skip(1)
                .forEach(entry -> visitor.accept(KeyspaceMessages.span(entry.getKey(), ByteString.EMPTY))));
    }

    /** Like etcd, it lists the lease that expires next first. */
    static CompletableFuture<LeaseLeasesResponse> list(EtcdCall call, LeaseLeasesRequest request) {
        List<Entry> leases = new ArrayList<>();
        KeyspacePager pages = new KeyspacePager(
                ByteString.EMPTY,
                from -> call.reads().read(KeyspaceReadOp.newBuilder().setLeases(from)));
        return pages.forEach(page -> page.getEntriesList().forEach(lease -> leases.add(call.keep(lease))))
                .thenApply(page -> {
                    LeaseLeasesResponse.Builder answer =
                            LeaseLeasesResponse.newBuilder().setHeader(call.header(page.getRevision()));
                    leases.sort(Comparator.comparingLong(Entry::getExpiresAt));
                    leases.forEach(
                            lease -> answer.addLeasesBuilder().setID(KeyspaceMessages.leaseId(lease.getLease())));
                    return answer.build();
                });
    }
}
