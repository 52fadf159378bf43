package io.ringkv.auth;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.Lockouts;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.PrivateFiles;
import io.ringkv.common.time.NanoClock;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The access rules that one server or manager enforces. It stores them, so that it enforces them from its next start
 * on, whether or not a manager is running. Thread-safe.
 *
 * <p>Invariant: a server that restarts never serves unchecked while authentication is enabled. The managers enable it
 * only after every server has stored rules with an admin. A server that starts with such rules, still disabled, may
 * have missed that change, so it waits for a manager. So does any process whose rules are damaged or have gone missing.
 */
public final class AccessControl implements SignIn, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);
    private static final String ADMINS = "(admins)";
    private static final int NEW_PASSWORDS_MAX = 16;

    private static final long AUDIT_FILE_BYTES = 16 << 20;

    private final Path directory;
    private final Runnable recordStored;
    final ExecutorService hasher = Threads.worker("password-hash", HashQueue.QUEUED_MAX);
    private final ExecutorService auditWriter = Threads.worker("audit-log", AuditLog.QUEUED_MAX);
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    /**
     * New passwords take only a part of a keyspace's turns, so that adding users does not keep others from signing in.
     */
    private final Multiset<String> newPasswords = ConcurrentHashMultiset.create();

    private final HashQueue hashes;

    /** Each change of a tenant's users makes a version. */
    private final Allowances versionLines = new Allowances(100, 10_000);

    private final NanoClock nanoClock;
    private final Object storing = new Object();

    private final Enforcement enforcement;
    private volatile long storedVersion;

    /** What the file holds; null unless changes may be appended to it. */
    private @Nullable Policy appendable;

    private long appendedBytes;

    /** Reads the rules in a data directory. */
    public AccessControl(DataDirectory<?> directory, boolean isServer, NanoClock clock, InstantSource wallClock) {
        this(directory.path(), directory.hasAccessRules(), directory::recordAccessRules, isServer, clock, wallClock);
    }

    /**
     * Reads the rules in any directory.
     *
     * @param wereStored whether {@code recordStored} has ever run
     * @param recordStored records outside the rules' file that this file must exist
     */
    public AccessControl(
            Path directory,
            boolean wereStored,
            Runnable recordStored,
            boolean isServer,
            NanoClock clock,
            InstantSource wallClock) {
        this.directory = directory;
        this.recordStored = recordStored;
        this.nanoClock = clock;
        this.hashes = new HashQueue(hasher, clock);
        this.enforcement = new Enforcement(
                new Authenticator(hashes, clock),
                new AuditLog(directory, AUDIT_FILE_BYTES, auditWriter, wallClock, clock),
                clock);
        try {
            AccessRules stored = AccessRulesFile.read(directory);
            enforcement.policy = new Policy(stored);
            storedVersion = stored.getVersion();
            enforcement.isCurrent = !isServer || !Lockouts.hasAdmin(stored.getUsersList().stream());
        } catch (IOException e) {
            enforcement.isCurrent = e instanceof NoSuchFileException && !wereStored;
            if (!enforcement.isCurrent) {
                LOG.warn(
                        "event=access-rules-unusable reason=\"{}\" advice=\"A manager will send them again\"",
                        e.toString());
            }
        }
    }

    /**
     * Makes this process check rights even while the rules say that authentication is disabled. Call it before it
     * serves.
     */
    public void requireAuthentication() {
        enforcement.isRequired = true;
    }

    /** Whether this process checks rights on the etcd ports of a keyspace or, if the name is empty, anywhere else. */
    public boolean checksRightsIn(String keyspace) {
        return enforcement.checksRights(policy(), keyspace);
    }

    /** Builds the whole rules in force, with their secrets. */
    public AccessRules rules() {
        return enforcement.policy.rules();
    }

    /** The version of the rules on disk. */
    public long storedVersion() {
        return storedVersion;
    }

    /** Enforces these rules from now on if they are newer, and says whether they were. Does not block. */
    public synchronized boolean enforce(Policy newer) {
        Policy before = policy();
        if (newer.version() <= before.version()) {
            return false;
        }
        enforcement.policy = newer;
        if (newer.isEnabled() != before.isEnabled() || versionLines.tryTake("", 1, nanoClock.nanos())) {
            LOG.info("event=access-rules version={} enabled={}", newer.version(), newer.isEnabled());
        }
        if (!newer.memberSecret().equals(before.memberSecret())) {
            listeners.forEach(Runnable::run);
        }
        return true;
    }

    /** The same for whole rules. */
    public boolean enforce(AccessRules newer) {
        return newer.getVersion() > policy().version() && enforce(new Policy(newer));
    }

    /**
     * Takes a delta from the leading manager, unless the rules have changed since it was asked for. The next one then
     * starts from those.
     */
    public synchronized void follow(AccessDelta delta) {
        if (delta.getFromFingerprint() == policy().fingerprint()) {
            enforce(policy().with(delta));
        }
        if (policy().version() >= delta.getRules().getVersion()) {
            confirm();
        }
    }

    /** Records that the leading manager has no newer rules than those in force. */
    public void confirm() {
        enforcement.isCurrent = true;
        enforcement.isConfirmed = true;
    }

    /** Stores the rules in force unless they are stored, and says whether that succeeded. Waits for the disk. */
    public boolean store() {
        synchronized (storing) {
            Policy rules = policy();
            try {
                if (rules.version() != storedVersion) {
                    write(rules);
                }
                if (rules.version() > 0) {
                    recordStored.run();
                }
                storedVersion = rules.version();
                return true;
            } catch (IOException | RingKvException e) {
                LOG.warn("event=access-rules-not-stored version={} reason=\"{}\"", rules.version(), e.toString());
                return false;
            }
        }
    }

    /** Large rules are written whole only when the appended changes have doubled their file. */
    private void write(Policy rules) throws IOException {
        Policy stored = appendable;
        appendable = null;
        Path file = directory.resolve(AccessRulesFile.NAME);
        boolean isLarge = rules.bytes() > KeyspaceRules.WHOLE_BYTES_MAX;
        if (isLarge && stored != null && appendedBytes < rules.bytes() && Files.exists(file)) {
            byte[] record = AccessRulesFile.record(rules.deltaFrom(stored.fingerprint(), rules.changedSince(stored)));
            write(file, StandardOpenOption.APPEND, record);
            appendedBytes += record.length;
        } else {
            Path temporary = directory.resolve(AccessRulesFile.NAME + ".new");
            write(
                    temporary,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    isLarge ? AccessRulesFile.encodeAppendable(rules.rules()) : AccessRulesFile.encode(rules.rules()));
            DurableFiles.publish(temporary, file);
            appendedBytes = 0;
        }
        appendable = isLarge ? rules : null;
    }

    private static void write(Path file, StandardOpenOption mode, byte[] bytes) throws IOException {
        try (FileChannel channel = PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, mode)) {
            Channels.newOutputStream(channel).write(bytes);
            channel.force(true);
        }
    }

    public Policy policy() {
        return enforcement.policy;
    }

    /** Puts the check of {@link MethodRule} in front of the services of a client port. */
    public ServerServiceDefinition[] guard(ServerServiceDefinition... services) {
        CallGuard guard = new CallGuard(enforcement);
        return Stream.of(services)
                .map(service -> BoundedRequests.wrap(ServerInterceptors.intercept(service, guard), CallGuard::boundsOf))
                .toArray(ServerServiceDefinition[]::new);
    }

    @Override
    public CompletableFuture<Caller> authenticate(
            @Nullable String authorization, PeerIdentity peer, @Nullable SocketAddress remote, String action) {
        return authenticate(new Caller(enforcement, authorization, peer, remote, null), action);
    }

    /** Checks the claim of a caller from {@link #claiming}, as {@link SignIn} describes. */
    public CompletableFuture<Caller> authenticate(Caller caller, String action) {
        CompletableFuture<Caller> found = caller.prepare(true).thenApply(checked -> {
            caller.require(Requirement.USER, action);
            return caller;
        });
        caller.leavesWhen(found::isCancelled);
        return found;
    }

    @Override
    public Caller withoutSecret(PeerIdentity peer, @Nullable SocketAddress remote) {
        return new Caller(enforcement, null, peer, remote, null);
    }

    /** A caller in a keyspace of the etcd port, whose claim is checked when its rights are first needed. */
    public Caller claiming(Claim claim, PeerIdentity peer, @Nullable SocketAddress remote, String keyspace) {
        return new Caller(enforcement, null, claim, peer, remote, null, keyspace);
    }

    /**
     * Hashes a new password off the event loops, unless the caller completes the result first. May throw OVERLOADED.
     *
     * @param keyspace whose share of the thread it uses; empty for that of the admins
     */
    public CompletableFuture<PasswordHash> hash(String keyspace, Supplier<PasswordHash> hashing) {
        String owner = keyspace.isEmpty() ? ADMINS : keyspace;
        try {
            if (newPasswords.add(owner, 1) >= NEW_PASSWORDS_MAX) {
                throw new RingKvException(ErrorCode.OVERLOADED, "Too many passwords are waiting to be hashed");
            }
            return CompletableFuture.supplyAsync(
                    hashing,
                    task -> hashes.add(owner, () -> {
                        try {
                            task.run();
                        } finally {
                            newPasswords.remove(owner);
                        }
                    }));
        } catch (RingKvException overloaded) {
            newPasswords.remove(owner);
            throw overloaded;
        }
    }

    @Override
    public @Nullable String memberAuthorization() {
        return AuthHeaders.member(policy().memberSecret());
    }

    @Override
    public void onNewMemberAuthorization(Runnable listener) {
        listeners.add(listener);
    }

    /** Writes the deletions whose clients have gone silent to the audit log. Call it regularly. */
    public void auditAbandonedDeletions() {
        enforcement.openDeletions.logAbandoned();
    }

    /** Writes the queued audit events. */
    @Override
    public void close() throws InterruptedException {
        hasher.shutdownNow();
        enforcement.openDeletions.logAll();
        enforcement.audit.reportDropped();
        Threads.end(auditWriter);
    }
}
