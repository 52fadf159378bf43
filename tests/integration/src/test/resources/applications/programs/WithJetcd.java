import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;

/** Uses the KV, Watch, Lease, Lock and Election services through jetcd, and prints what it finds. */
public class WithJetcd {
    private static final int CALLERS = 64;

    private static Client client;
    private static KV kv;

    public static void main(String[] args) throws Exception {
        try (Client opened = Client.builder().endpoints("http://" + args[0]).build()) {
            client = opened;
            kv = client.getKVClient();
            countWithTransactions();
            countUnderALock();
            countAsLeader();
            handOverALock();
            observeAnElection();
        }
    }

    private static void countWithTransactions() throws Exception {
        ByteSequence key = bytes("compared");
        long revision = kv.put(key, bytes(0)).get().getHeader().getRevision();
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        WatchOption following = WatchOption.builder().withRevision(revision + 1).withPrevKV(true).build();
        client.getWatchClient().watch(key, following, response -> events.addAll(response.getEvents()));
        compete(() -> {
            KeyValue seen = get(key);
            while (true) {
                var reply = kv.txn()
                        .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(seen.getModRevision())))
                        .Then(Op.put(key, bytes(number(seen) + 1), PutOption.DEFAULT))
                        .Else(Op.get(key, GetOption.DEFAULT))
                        .commit()
                        .get();
                if (reply.isSucceeded()) {
                    return reply;
                }
                seen = reply.getGetResponses().get(0).getKvs().get(0);
            }
        });
        int inOrder = 0;
        for (int i = 0; i < CALLERS; i++) {
            WatchEvent event = events.take();
            inOrder += number(event.getPrevKV()) == i && number(event.getKeyValue()) == i + 1 ? 1 : 0;
        }
        System.out.println("transactions " + number(get(key)) + ", events in order " + inOrder);
    }

    private static void countUnderALock() throws Exception {
        ByteSequence key = bytes("locked");
        kv.put(key, bytes(0)).get();
        compete(() -> {
            ByteSequence held = client.getLockClient().lock(bytes("lock"), lease(600)).get().getKey();
            kv.put(key, bytes(number(get(key)) + 1)).get();
            return client.getLockClient().unlock(held).get();
        });
        System.out.println("lock holders " + number(get(key)));
    }

    private static void countAsLeader() throws Exception {
        ByteSequence key = bytes("led");
        kv.put(key, bytes(0)).get();
        Election election = client.getElectionClient();
        compete(() -> {
            LeaderKey leader = election.campaign(bytes("crowd"), lease(600), bytes("me")).get().getLeader();
            kv.put(key, bytes(number(get(key)) + 1)).get();
            return election.resign(leader).get();
        });
        System.out.println("leaders " + number(get(key)));
    }

    private static void handOverALock() throws Exception {
        long lease = lease(600);
        ByteSequence held = client.getLockClient().lock(bytes("job"), lease).get().getKey();
        var waiter = client.getLockClient().lock(bytes("job"), lease(600));
        long ttl = client.getLeaseClient().keepAliveOnce(lease).get().getTTL();
        System.out.println("renewed for " + ttl + ", handed over " + waiter.isDone());
        client.getLeaseClient().revoke(lease).get();
        waiter.get();
        System.out.println("keys of the revoked holder " + kv.get(held).get().getCount());
    }

    private static void observeAnElection() throws Exception {
        Election election = client.getElectionClient();
        ByteSequence name = bytes("office");
        System.out.println("vacant " + failure(election.leader(name)));
        BlockingQueue<Object> observed = new LinkedBlockingQueue<>();
        election.observe(name, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                observed.add(response.getKv().getValue());
            }

            @Override
            public void onError(Throwable error) {
                observed.add(error);
            }

            @Override
            public void onCompleted() {
                observed.add("the end");
            }
        });
        LeaderKey first = election.campaign(name, lease(600), bytes("ann")).get().getLeader();
        System.out.println("observed " + observed.take());
        var second = election.campaign(name, lease(600), bytes("bob"));
        election.proclaim(first, bytes("anna")).get();
        System.out.println("observed " + observed.take());
        election.resign(first).get();
        second.get();
        System.out.println("observed " + observed.take() + ", leader " + election.leader(name).get().getKv().getValue());
        System.out.println("deposed " + failure(election.proclaim(first, bytes("late"))));
    }

    private static void compete(Callable<Object> caller) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
        try {
            for (Future<Object> result : threads.invokeAll(Collections.nCopies(CALLERS, caller))) {
                result.get();
            }
        } finally {
            threads.shutdown();
        }
    }

    private static String failure(CompletableFuture<?> call) {
        return call.handle((reply, error) -> error == null
                        ? "no error"
                        : (error.getCause() == null ? error : error.getCause()).getClass().getSimpleName())
                .join();
    }

    private static long lease(long ttlSeconds) throws Exception {
        return client.getLeaseClient().grant(ttlSeconds).get().getID();
    }

    private static KeyValue get(ByteSequence key) throws Exception {
        return kv.get(key).get().getKvs().get(0);
    }

    private static int number(KeyValue entry) {
        return Integer.parseInt(entry.getValue().toString());
    }

    private static ByteSequence bytes(Object text) {
        return ByteSequence.from(text.toString(), StandardCharsets.UTF_8);
    }
}
