package io.ringkv.mirror;

import io.ringkv.mirror.Tenants.Write;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.Reply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks three rules against the keys that the two clusters really have, and collects the violations.
 *
 * <ol>
 *   <li>After planned steps, at most one side takes writes. After a forced one, no command takes the sides for one
 *       history.
 *   <li>No command discards an acknowledged write without a flag that asks for it, or mixes two tenants.
 *   <li>What a command reports is true when it ends.
 * </ol>
 */
final class MirrorRules {
    private static final Pattern ALL_WRITES = Pattern.compile("has all writes up to (\\S+Z)");

    /**
     * A command that runs against {@code here}.
     *
     * @param wasFull whether the disk there was full at its start
     */
    record Command(
            SimulatedCluster here, SimulatedCluster there, boolean acceptsSource, long startMillis, boolean wasFull) {}

    final List<String> violations = new ArrayList<>();

    /** When a name was last created, deleted, restored, forced or replaced, on either side. */
    private final Map<String, Long> unplannedMillis = new HashMap<>();

    private final Map<String, Long> beforeForceMillis = new HashMap<>();
    private final Set<Long> acceptedCopies = new HashSet<>();
    private long diskMillis;

    void noteUnplanned(String name, long millis) {
        unplannedMillis.put(name, millis);
        beforeForceMillis.put(name, millis);
    }

    void noteDiskChange(long millis) {
        diskMillis = millis;
    }

    private void require(boolean holds, String rule, Object detail) {
        if (!holds) {
            violations.add(rule + ": " + detail);
        }
    }

    /** Runs one change that a command makes, and compares the states before and after it. */
    Reply checkChange(
            Command command, SimulatedCluster cluster, KeyspaceAdminOp change, long millis, Supplier<Reply> apply) {
        String name = change.getName();
        SimulatedCluster other = cluster.equals(command.here) ? command.there : command.here;
        KeyspaceRecord before = cluster.record(name);
        boolean isComplete = before.getState() == State.OPEN || Sides.isCopied(before);
        List<String> keys = isComplete ? cluster.keys(name) : List.of();
        Reply reply = apply.get();
        if (reply.getCode() != 0) {
            return reply;
        }
        KeyspaceRecord after = cluster.record(name);
        boolean isUndisturbed = unplannedMillis.getOrDefault(name, 0L) < command.startMillis;
        if (change.getMirror().getPromote().getForce()) {
            beforeForceMillis.put(name, unplannedMillis.getOrDefault(name, 0L));
            unplannedMillis.put(name, millis);
        } else if (isUndisturbed && !Sides.takesWrites(before) && Sides.takesWrites(after)) {
            require(!other.takesWrites(name), "both sides take writes", change);
            require(
                    !change.hasMirror() || cluster.keys(name).containsAll(other.keys(name)),
                    "a promotion has left writes behind",
                    change);
        }
        if (isUndisturbed && change.getMirror().getClaim().getFencedBy() != 0) {
            require(other.keys(name).containsAll(keys), "a mirror has writes that its source lacks", change);
        }
        // The seal of a fence beside an open successor stops no writer.
        boolean isLateSeal = change.getFence().getSeal() && command.here.takesWrites(name);
        if ((change.hasFence() && !isLateSeal) || change.hasRaise()) {
            require(!command.wasFull || diskMillis >= command.startMillis, "the only writer was fenced", change);
        }
        // A copy that the admin has accepted may be completed by a later command.
        if (command.acceptsSource && change.getMirror().hasCopy()) {
            acceptedCopies.add(change.getMirror().getCopy().getId());
        }
        if (after.getId() != before.getId() && acceptedCopies.contains(after.getId())) {
            noteUnplanned(name, millis);
        } else {
            require(cluster.keys(name).containsAll(keys), "acknowledged writes were discarded", change);
        }
        return reply;
    }

    /** A promoted keyspace may still get its source's last password, but never an earlier one than it has. */
    void checkInstall(SimulatedCluster cluster, String name, AccessRules users) {
        require(
                !cluster.takesWrites(name) || passwordOf(users).compareTo(passwordOf(cluster.usersOf(name))) >= 0,
                "a former password is back",
                cluster.address + " " + name);
    }

    private static String passwordOf(AccessRules users) {
        return users.getUsersCount() == 0
                ? ""
                : users.getUsers(0).getPassword().getHash().toStringUtf8();
    }

    void checkTenants(SimulatedCluster cluster, String name) {
        require(Tenants.isOfOneTenant(cluster, name), "keys, users and limits are mixed", cluster.address + " " + name);
    }

    void checkOutcome(Command command, Outcome outcome, boolean aborts, List<Write> writes) {
        String name = outcome.name();
        boolean here = command.here.takesWrites(name);
        boolean there = command.there.takesWrites(name);
        boolean isTrue = switch (outcome.state()) {
            case PROMOTED -> here && !there && outcome.hasFailed() == aborts;
            case FORCED -> here;
            case MIRROR -> there && command.here.record(name).hasMirror() && (aborts || outcome.hasFailed());
            case NOT_MIRRORED ->
                there && (!here || command.here.keys(name).isEmpty()) && (aborts || outcome.hasFailed());
            case NO_WRITER -> !here && !there && outcome.hasFailed();
            case DIVERGED -> here && outcome.hasFailed();
            case UNKNOWN -> outcome.hasFailed();
        };
        require(isTrue, "the outcome is false", outcome.state() + " " + outcome.text());
        Matcher claim = ALL_WRITES.matcher(outcome.text());
        if (outcome.text().contains(" was promoted by force") && claim.find()) {
            long named = Instant.parse(claim.group(1)).toEpochMilli();
            List<String> keys = command.here.keys(name);
            for (Write write : writes) {
                require(
                        !write.name().equals(name)
                                || write.millis() <= beforeForceMillis.getOrDefault(name, 0L)
                                || write.millis() >= named
                                || keys.contains(write.key()),
                        "the time is false",
                        write + " " + outcome.text());
            }
        }
    }

    /** After exit code 0 of a promotion or abort. */
    void checkSuccess(Command command, String name, boolean aborts) {
        if (command.there.record(name).getState() == State.OPEN) {
            require(
                    command.there.takesWrites(name) == aborts
                            && (aborts
                                    ? !command.here.takesWrites(name)
                                            || command.here.keys(name).isEmpty()
                                    : command.here.takesWrites(name)),
                    "a keyspace is not where the command was to leave it",
                    name);
        }
    }

    /** After exit code 0 of a mirror with {@code --once}. */
    void checkMirrored(Command command, String name) {
        require(
                !command.there.takesWrites(name) || isEqualMirror(command, name),
                "a keyspace was not mirrored, with exit code 0",
                name);
    }

    private static boolean isEqualMirror(Command command, String name) {
        return command.here.record(name).hasMirror()
                && command.here.record(name).getState() == State.OPEN
                && command.here.keys(name).equals(command.there.keys(name));
    }

    /** After a process has followed all keyspaces for a while in which nothing else has happened. */
    void checkFollowed(Command command, String name) {
        KeyspaceRecord keyspace = command.here.record(name);
        if (command.there.takesWrites(name)
                && command.there.answersFor(name)
                && command.here.answersFor(name)
                && !command.here.isFull
                && !isEqualMirror(command, name)) {
            boolean needsAdmin = keyspace.hasMirror()
                    ? keyspace.getMirror().getBeat().getProblem().contains("--accept-source")
                    : keyspace.getState() == State.OPEN;
            require(
                    needsAdmin && unplannedMillis.containsKey(name),
                    "a keyspace is not followed",
                    name + " " + keyspace);
        }
    }
}
