package io.ringkv.process.address;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.DiscoveryGrpc;
import io.ringkv.rpc.FindManagersReply;
import io.ringkv.rpc.FindManagersRequest;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds managers that have new addresses, and answers other processes that look for them.
 *
 * <p>A round asks all addresses at which a manager may run who they are. Only what a manager says about itself enters
 * the {@link ManagerAddressBook}; what others say is a hint, and is asked in the next round. A process that searches
 * sends its own hints along, so it is enough that one side knows the address of the other.
 *
 * <p>Both sides name their ring epoch. So a server finds a group that a recovery has created, and a member of the
 * replaced group finds that it is obsolete.
 *
 * <p>Threading: {@link #search} and {@link #followHints} belong to the owner's thread; the service runs on any.
 */
public final class ManagerDiscovery extends DiscoveryGrpc.DiscoveryImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ManagerDiscovery.class);
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final int HINTS_MAX = 32;

    /** The process on whose behalf managers are looked for. */
    public interface Owner {
        /** Its cluster; null while that is not known. Any thread. */
        @Nullable
        ClusterId cluster();

        /** Its own record; null for a server. Any thread. */
        @Nullable
        ManagerRecord manager();

        /** Of its shard map; 0 while it has none. Any thread. */
        long ringEpoch();

        /** Called on the owner's thread once the address book has the results of a round. */
        void roundEnded(List<Answer> answers, boolean hasMoved);
    }

    /**
     * The answer from one address.
     *
     * @param manager the manager that runs there; null if there is none
     * @param known the managers as the process there knows them
     * @param ringEpoch of the shard map there; 0 if there is none, or no answer
     */
    public record Answer(
            HostPort address, @Nullable ManagerRecord manager, List<ManagerRecord> known, long ringEpoch) {}

    private final Owner owner;
    private final ManagerAddressBook book;
    private final List<HostPort> join;
    private final EventLoops loops;
    private final Executor thread;
    private final long timeoutMillis;
    private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();

    /** From requests. Guarded by itself. */
    private final Set<HostPort> hints = new LinkedHashSet<>();

    /** From the last round's replies. They start no round, or a dead address would be asked without end. */
    private List<HostPort> leads = List.of();

    private boolean isAsking;

    private volatile Consumer<FindManagersRequest> listener = request -> {};

    /** @param join the configured addresses of any processes of the cluster */
    public ManagerDiscovery(
            Owner owner, ManagerAddressBook book, List<HostPort> join, EventLoops loops, Executor thread) {
        this(owner, book, join, loops, thread, TIMEOUT_MILLIS);
    }

    ManagerDiscovery(
            Owner owner,
            ManagerAddressBook book,
            List<HostPort> join,
            EventLoops loops,
            Executor thread,
            long timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
        this.owner = owner;
        this.book = book;
        this.join = join;
        this.loops = loops;
        this.thread = thread;
    }

    /**
     * Starts a round, unless one is running.
     *
     * @param others further client addresses to ask and to give hints to
     */
    public void search(Collection<HostPort> others) {
        FindManagersRequest.Builder request = FindManagersRequest.newBuilder();
        join.forEach(address -> request.addHints(address.toString()));
        book.all().forEach(manager -> request.addHints(manager.clientAddress()));
        ManagerRecord self = owner.manager();
        if (self != null) {
            request.setManager(ShardMapMessages.toMessage(self)).setRingEpoch(owner.ringEpoch());
        }
        ask(others, request);
    }

    /**
     * Starts a round if another process has sent new hints. It sends none itself, so hints do not go back and forth.
     */
    public void followHints() {
        synchronized (hints) {
            if (hints.isEmpty()) {
                return;
            }
        }
        ask(List.of(), FindManagersRequest.newBuilder());
    }

    private void ask(Collection<HostPort> others, FindManagersRequest.Builder question) {
        ClusterId cluster = owner.cluster();
        if (isAsking || cluster == null) {
            return;
        }
        Set<HostPort> addresses = new LinkedHashSet<>(parse(book.clientAddresses().stream()));
        addresses.addAll(join);
        addresses.addAll(leads);
        addresses.addAll(others);
        synchronized (hints) {
            addresses.addAll(hints);
            hints.clear();
        }
        FindManagersRequest request =
                question.setClusterId(IdMessages.toBytes(cluster)).build();
        List<CompletableFuture<Answer>> calls =
                addresses.stream().map(address -> call(address, request)).toList();
        isAsking = true;
        var unused = CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
                .thenRun(() -> thread.execute(
                        () -> end(calls.stream().map(CompletableFuture::join).toList())));
    }

    /** Uses a new connection, because an old one may lead to where the address led before. */
    private CompletableFuture<Answer> call(HostPort address, FindManagersRequest request) {
        ManagedChannel channel = Channels.open(address, loops, loops.group());
        channels.add(channel);
        return Unary.call(
                        DiscoveryGrpc.newStub(channel).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
                                ::findManagers,
                        request)
                .thenApply(reply -> new Answer(
                        address,
                        reply.hasManager() ? ShardMapMessages.fromMessage(reply.getManager()) : null,
                        reply.getKnownList().stream()
                                .map(ShardMapMessages::fromMessage)
                                .toList(),
                        reply.getRingEpoch()))
                .exceptionally(_ -> new Answer(address, null, List.of(), 0))
                .whenComplete((answer, never) -> {
                    channels.remove(channel);
                    channel.shutdownNow();
                });
    }

    private void end(List<Answer> answers) {
        isAsking = false;
        leads = parse(
                answers.stream().flatMap(answer -> answer.known().stream()).map(ManagerRecord::clientAddress));
        ManagerRecord self = owner.manager();
        List<ManagerRecord> others = new ArrayList<>();
        for (Answer answer : answers) {
            ManagerRecord manager = answer.manager();
            if (manager != null && (self == null || !manager.id().equals(self.id()))) {
                others.add(manager);
            }
        }
        List<ManagerRecord> moved = book.learn(others);
        moved.forEach(
                manager -> LOG.info("event=manager-found manager={} client={}", manager.id(), manager.clientAddress()));
        owner.roundEnded(answers, !moved.isEmpty());
    }

    private static List<HostPort> parse(Stream<String> addresses) {
        // The beacon's requests have no address, and refusing one costs an exception.
        return addresses
                .filter(address -> !address.isEmpty())
                .map(HostPort::parseOrNull)
                .filter(Objects::nonNull)
                .distinct()
                .limit(2 * HINTS_MAX)
                .toList();
    }

    /** Passes each request on, whatever its cluster. In a node, this is how the server gets the hints too. */
    public void onRequest(Consumer<FindManagersRequest> newListener) {
        listener = newListener;
    }

    /** The valid client addresses in a request, in bounded number. */
    public static List<String> addressesIn(FindManagersRequest request) {
        return parse(Stream.concat(Stream.of(request.getManager().getClientAddress()), request.getHintsList().stream()))
                .stream()
                .map(HostPort::toString)
                .toList();
    }

    @Override
    public void findManagers(FindManagersRequest request, StreamObserver<FindManagersReply> observer) {
        listener.accept(request);
        FindManagersReply reply = receive(request);
        if (reply == null) {
            observer.onError(FailureStatus.toStatus(new RingKvException(
                    ErrorCode.WRONG_CLUSTER, "This process does not belong to the cluster that the request is for")));
        } else {
            observer.onNext(reply);
            observer.onCompleted();
        }
    }

    /** Takes the hints of a request, and returns the reply; null if it is for another cluster. */
    public @Nullable FindManagersReply receive(FindManagersRequest request) {
        ClusterId cluster = owner.cluster();
        if (cluster == null || !IdMessages.toBytes(cluster).equals(request.getClusterId())) {
            return null;
        }
        List<ManagerRecord> known = book.all();
        ManagerRecord self = owner.manager();
        FindManagersReply.Builder reply = FindManagersReply.newBuilder()
                .setRingEpoch(owner.ringEpoch())
                .addAllKnown(known.stream().map(ShardMapMessages::toMessage).toList());
        List<String> news = new ArrayList<>(request.getHintsList());
        news.removeAll(known.stream().map(ManagerRecord::clientAddress).toList());
        if (self != null) {
            reply.setManager(ShardMapMessages.toMessage(self));
            news.removeIf(self.clientAddress()::equals);
        }
        // The caller may have taken over an address that is known as that of another manager.
        boolean isKnown = known.stream().anyMatch(manager -> isCaller(manager, request));
        if (request.hasManager() && (!isKnown || request.getRingEpoch() > reply.getRingEpoch())) {
            news.add(0, request.getManager().getClientAddress());
        }
        synchronized (hints) {
            parse(news.stream()).stream().limit(HINTS_MAX - hints.size()).forEach(hints::add);
        }
        return reply.build();
    }

    private static boolean isCaller(ManagerRecord manager, FindManagersRequest request) {
        return ShardMapMessages.toMessage(manager).toBuilder()
                .setLabel(request.getManager().getLabel())
                .build()
                .equals(request.getManager());
    }

    /** Ends the calls of a running round. */
    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
