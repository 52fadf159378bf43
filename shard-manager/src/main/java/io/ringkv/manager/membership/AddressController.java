package io.ringkv.manager.membership;

import static io.ringkv.process.address.ManagerAddressBook.isSamePlace;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.identity.AdvertisedAddresses;
import io.ringkv.manager.identity.KnownAddresses;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Generations;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.process.address.ManagerDiscovery;
import io.ringkv.process.address.ManagerDiscovery.Answer;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a manager connected when it, or another manager, has new addresses.
 *
 * <ul>
 *   <li>A manager that has moved sends no Raft request until another one has confirmed its addresses, because it may be
 *       a copy of a running manager.
 *   <li>A member without a leader looks for the others.
 *   <li>The leader logs new addresses, and makes itself known to the servers that do not follow it.
 *   <li>A member that finds a shard map of a later {@linkplain Generations generation} gives up its membership, so a
 *       group that a recovery has replaced dissolves when it returns.
 * </ul>
 *
 * <p>Confined to the control thread, except for {@link #cluster}, {@link #manager} and {@link #ringEpoch}.
 */
public final class AddressController implements ManagerDiscovery.Owner {
    /** How often {@link #tick} is to be called. */
    public static final long TICK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(AddressController.class);

    /** Also keeps an ordinary election from starting a search. */
    private static final int TICKS_PER_SEARCH = 3;

    private static final int TICKS_PER_WARNING = 60;
    private static final int SERVERS_PER_SEARCH = 32;

    /**
     * The parts of the manager that this controller works with.
     *
     * @param self this manager at its present addresses
     * @param worker waits for the disk
     * @param refused receives the reason if this manager must stop
     * @param supersede gives up the membership; may be called more than once
     */
    public record Parts(
            DataDirectory<ManagerIdentity> directory,
            Supplier<ManagerRecord> self,
            ClusterLog log,
            MemberAddresses raft,
            ManagerControl control,
            ShardMapPublisher maps,
            ManagerAddressBook book,
            KnownAddresses known,
            Executor worker,
            Consumer<RingKvException> refused,
            Runnable supersede) {}

    private final Parts parts;
    private final ManagerAddressBook book;

    /** As stored by the last run. A log that is only partly replayed may overwrite the file with older addresses. */
    private final List<String> stored;

    private boolean isAccepted;
    private long searchingTicks;
    private int serversTold;

    /** To be created before the Raft group is opened. */
    public AddressController(Parts parts, boolean hasMoved) {
        this.parts = parts;
        this.book = parts.book();
        this.stored = parts.known().all();
        this.isAccepted = !hasMoved;
        if (hasMoved) {
            parts.raft().isolate();
        }
    }

    @Override
    public @Nullable ClusterId cluster() {
        return parts.directory().identity().cluster();
    }

    @Override
    public ManagerRecord manager() {
        return parts.self().get();
    }

    @Override
    public long ringEpoch() {
        return parts.maps().current().map(ShardMap::ringEpoch).orElse(0L);
    }

    /** Advances time. */
    public void tick(ManagerDiscovery discovery) {
        ClusterState state = parts.log().state();
        book.setRegistered(registered(state));
        boolean leads = parts.log().leadership().isLeader();
        if (leads && !isAccepted) {
            // Only the sole member of a group can be elected without sending a request.
            accept();
        }
        updateRaft();

        boolean isLost = parts.directory().identity().isMember()
                && parts.log().leadership().leader() == null;
        List<String> silent = parts.control().serversNotFollowing();
        boolean hasUnlogged = leads && !unloggedMoves(state).isEmpty();
        searchingTicks = !isAccepted || isLost || hasUnlogged || !silent.isEmpty() ? searchingTicks + 1 : 0;
        if (searchingTicks > 0 && (!isAccepted || hasUnlogged || searchingTicks % TICKS_PER_SEARCH == 0)) {
            discovery.search(
                    leads ? inTurn(silent) : parse(Stream.concat(stored.stream(), parts.known().all().stream())));
        } else {
            discovery.followHints();
        }
        if (!isAccepted && searchingTicks % TICKS_PER_WARNING == 0) {
            LOG.warn(
                    "event=address-not-confirmed client={} advice=\"no other manager has reached this one at its new"
                            + " address; start it with --join and the managers' current addresses\"",
                    manager().clientAddress());
        }
    }

    private List<ManagerRecord> registered(ClusterState state) {
        if (state.exists()) {
            return Stream.concat(state.managers().members().stream(), state.managers().standbys().stream())
                    .toList();
        }
        BootstrapRecord bootstrapRecord = parts.directory().identity().bootstrapRecord();
        return parts.maps()
                .current()
                .map(ShardMap::managers)
                .orElse(bootstrapRecord == null ? List.of() : bootstrapRecord.managers());
    }

    /** The current records of the members whose logged addresses are out of date and can be changed. */
    private List<ManagerRecord> unloggedMoves(ClusterState state) {
        ManagerRecord self = manager();
        List<ManagerRecord> moved = new ArrayList<>();
        for (ManagerRecord member : state.managers().members()) {
            ManagerRecord current = member.id().equals(self.id()) ? self : book.current(member);
            if (!isSamePlace(current, member) && !Migration.isPending(state.level())) {
                moved.add(current);
            }
        }
        return moved;
    }

    private List<HostPort> inTurn(List<String> servers) {
        List<String> rotated = new ArrayList<>(servers);
        Collections.rotate(rotated, -serversTold);
        serversTold = (serversTold + SERVERS_PER_SEARCH) % Math.max(1, servers.size());
        return parse(rotated.stream().limit(SERVERS_PER_SEARCH));
    }

    private static List<HostPort> parse(Stream<String> addresses) {
        return addresses.map(HostPort::parseOrNull).filter(Objects::nonNull).toList();
    }

    @Override
    public void roundEnded(List<Answer> answers, boolean hasFoundAny) {
        ManagerIdentity identity = parts.directory().identity();
        Answer later = identity.isMember() ? AddressClaim.ofLaterGroup(identity.preparedBy(), answers) : null;
        if (later != null) {
            LOG.warn("event=manager-group-superseded by={} ringEpoch={}", later.address(), later.ringEpoch());
            parts.supersede().run();
            return;
        }
        ManagerRecord self = manager();
        RingKvException refusal = AddressClaim.refusal(self, isAccepted, answers);
        if (refusal != null) {
            parts.refused().accept(refusal);
            return;
        }
        if (!isAccepted && AddressClaim.isConfirmed(self, answers)) {
            accept();
        }
        updateRaft();
        // The book may be old, so only addresses that have just answered are logged.
        for (ManagerRecord moved : unloggedMoves(parts.log().state())) {
            if (moved.id().equals(self.id())
                    || answers.stream()
                            .anyMatch(answer -> answer.manager() != null && isSamePlace(answer.manager(), moved))) {
                parts.control().proposeMove(moved);
            }
        }
    }

    private void accept() {
        ManagerRecord self = manager();
        parts.worker().execute(() -> AdvertisedAddresses.write(parts.directory().path(), self));
        isAccepted = true;
        LOG.info("event=address-accepted manager={} client={}", self.id(), self.clientAddress());
    }

    private void updateRaft() {
        if (isAccepted) {
            parts.raft()
                    .update(book.all().stream()
                            .collect(Collectors.toMap(manager -> manager.id().value(), ManagerRecord::raftAddress)));
        }
    }
}
