package io.ringkv.rpc.support;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecordOrBuilder;
import io.ringkv.rpc.MirrorStep;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * What the record of a keyspace says about mirrors and fences. For RingKV's own servers and tools; not API. Pure.
 *
 * <p>A fence is the alarm CORRUPT, in etcd and in a keyspace. In place of a member's id, it has a mark, the tag of the
 * mirror that has raised it, and the number of the attempt. The tag also names the {@linkplain Lineages epoch} that the
 * promotion starts.
 */
public final class KeyspaceMirrors {
    /** A tag is above 0 and below this. */
    public static final int TAG_LIMIT = 1 << 24;

    private static final int ATTEMPT_BITS = 20;
    private static final int MARK_SHIFT = 44;
    private static final long MARK = 0x7e9ce;

    /** The time that a beat may take to reach the status. */
    private static final long REPORT_MILLIS = 5_000;

    private KeyspaceMirrors() {}

    /** The cluster id that the etcd port of a keyspace reports, by which a mirror knows its source. */
    public static long idOf(ShardMap cluster, String keyspace) {
        return cluster.cluster().value().getMostSignificantBits()
                ^ KeyspaceMessages.tokenOf(keyspace).bits();
    }

    /** The member id in the fence of a mirror's present attempt. */
    public static long fenceOf(KeyspaceMirror mirror) {
        return MARK << MARK_SHIFT | (long) mirror.getTag() << ATTEMPT_BITS | attemptOf(mirror.getAttempt());
    }

    /** The tag of the mirror that has raised an alarm CORRUPT; 0 if the alarm is no fence. */
    public static int tagOf(long member) {
        return member >>> MARK_SHIFT == MARK ? (int) (member >>> ATTEMPT_BITS) & (TAG_LIMIT - 1) : 0;
    }

    public static int tagOf(KeyspaceAlarm alarm) {
        return alarm.getCorrupt() ? tagOf(alarm.getMember()) : 0;
    }

    public static int attemptOf(long fence) {
        return (int) fence & ((1 << ATTEMPT_BITS) - 1);
    }

    public static List<KeyspaceAlarm> fencesAmong(List<KeyspaceAlarm> alarms) {
        return alarms.stream().filter(alarm -> tagOf(alarm) != 0).toList();
    }

    public static boolean isFenced(KeyspaceRecordOrBuilder keyspace) {
        return !fencesAmong(keyspace.getAlarmsList()).isEmpty();
    }

    /** Whether a keyspace has a fence whose mirror may be open. */
    public static boolean isSealed(KeyspaceRecordOrBuilder keyspace) {
        return keyspace.getAlarmsList().stream()
                .anyMatch(alarm ->
                        tagOf(alarm) != 0 && !keyspace.getUnsealedFencesList().contains(alarm.getMember()));
    }

    /** Fails for a mirror. */
    public static void requireSource(KeyspaceRecord keyspace) {
        if (keyspace.hasMirror()) {
            throw new RingKvException(ErrorCode.KEYSPACE_MIRRORED, ErrorCode.KEYSPACE_MIRRORED.meaning());
        }
    }

    /** Fails if the users of a keyspace are another side's to change. A deleted one still lists its alarms. */
    public static void requireOwnUsers(KeyspaceRecord keyspace) {
        requireSource(keyspace);
        if (keyspace.getState() == KeyspaceRecord.State.OPEN && isFenced(keyspace)) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_CORRUPT)
                    .sentence("A promotion has fenced the keyspace " + keyspace.getName())
                    .advice("Change the users in the keyspace that takes its writes")
                    .build();
        }
    }

    /**
     * Completes if a change of users may be confirmed. The managers log it without seeing the keyspace's record, but a
     * promotion reads the users after it has raised its fence. So no successor lacks a change that no fence precedes.
     *
     * @param after a linearizable read of the record that began after the managers had made the change
     */
    public static CompletableFuture<Void> confirmUsers(CompletableFuture<KeyspaceRecord> after) {
        return after.thenAccept(KeyspaceMirrors::requireOwnUsers).exceptionally(failure -> {
            throw RingKvException.builder(ErrorCode.OUTCOME_UNKNOWN)
                    .sentence("The users were changed here, but a promotion may have taken over the earlier ones")
                    .advice("Repeat the change in the keyspace that takes the writes")
                    .cause(failure)
                    .build();
        });
    }

    public static KeyspaceAlarm alarmOf(long fence) {
        return KeyspaceAlarm.newBuilder().setMember(fence).setCorrupt(true).build();
    }

    /** The alarms with this member and type, whoever has raised them. */
    public static List<KeyspaceAlarm> matching(List<KeyspaceAlarm> alarms, KeyspaceAlarm wanted) {
        return alarms.stream()
                .filter(each -> each.getMember() == wanted.getMember() && each.getCorrupt() == wanted.getCorrupt())
                .toList();
    }

    /** The state to show to operators, which is MIRROR or FENCED for such an open keyspace. */
    public static String stateOf(KeyspaceRecord keyspace) {
        if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
            return keyspace.getState().name();
        }
        return keyspace.hasMirror() ? "MIRROR" : isFenced(keyspace) ? "FENCED" : "OPEN";
    }

    /**
     * The age of the source's latest state that the mirror is known to have. It grows while the following process is
     * silent.
     */
    public static long lagMillis(KeyspaceMirror mirror, long wallMillis) {
        long silence = wallMillis - mirror.getBeatWallMillis();
        return mirror.getBeat().getLagMillis() + (isSilent(mirror, wallMillis) ? silence : 0);
    }

    /**
     * The time up to which a mirror has all writes of its source, or -1 if that is unknown. A beat that arrives late
     * overstates it by the leader's clock, and the clock of the process may be wrong, so the earlier of the two counts.
     */
    public static long equalWallMillis(KeyspaceMirror mirror) {
        long byLeader = mirror.getBeatWallMillis() - mirror.getBeat().getLagMillis();
        long byProcess = mirror.getBeat().getEqualWallMillis();
        return byProcess == 0 ? byLeader : Math.min(byLeader, byProcess);
    }

    /**
     * For feature level 7: the time up to which the name of a keyspace is known to have been its owner's. A mirror and
     * a fenced keyspace have their original in another cluster, where the name may have changed hands since. For any
     * other keyspace, it is {@code Long.MAX_VALUE}. A fence from below feature level 7 has no date, so it is 0.
     */
    public static long ownedUntilMillis(KeyspaceRecord keyspace) {
        long fenced = keyspace.getFencedWallMillis();
        if (keyspace.hasMirror()) {
            return keyspace.getMirror().getSource().getName().equals(keyspace.getName())
                    ? Math.max(fenced, equalWallMillis(keyspace.getMirror()))
                    : Long.MAX_VALUE;
        }
        return isSealed(keyspace) ? fenced : Long.MAX_VALUE;
    }

    /** Whether a process follows the mirror, and reports no problem. */
    public static boolean isFollowed(KeyspaceMirror mirror, long wallMillis) {
        return mirror.getBeat().getNextMillis() != 0
                && mirror.getBeat().getProblem().isEmpty()
                && !isSilent(mirror, wallMillis);
    }

    /** Why the mirror does not advance, for operators; empty if it does. */
    public static String problemOf(KeyspaceMirror mirror, long wallMillis) {
        String reported = mirror.getBeat().getProblem();
        if (mirror.getBeat().getNextMillis() != 0 && !isSilent(mirror, wallMillis)) {
            return reported;
        }
        return reported.isEmpty()
                ? "No process has reported it lately; check that ringkv keyspace mirror runs."
                : "No process follows it. " + reported;
    }

    /** Whether a beat is overdue. */
    public static boolean isSilent(KeyspaceMirror mirror, long wallMillis) {
        return wallMillis - mirror.getBeatWallMillis() > mirror.getBeat().getNextMillis() + REPORT_MILLIS;
    }

    /** The revisions that the source was ahead at the last beat. */
    public static long lagRevisions(KeyspaceRecord keyspace) {
        return Math.max(0, keyspace.getMirror().getBeat().getSourceRevision() - keyspace.getRevision());
    }

    /** Whether a step has keys or leases. */
    public static boolean carriesData(MirrorStep step) {
        return step.hasChanges() || step.hasPart() || step.hasUpload();
    }

    /** What a keyspace follows or has followed; without fields if it was never a mirror. */
    public static KeyspaceMirror.Source sourceOf(KeyspaceRecord keyspace) {
        return (keyspace.hasMirror() ? keyspace.getMirror() : keyspace.getFormerMirror()).getSource();
    }

    public static String describe(KeyspaceMirror.Source source) {
        return (source.getName().isEmpty() ? "etcd" : "keyspace " + source.getName()) + " at " + source.getAddress();
    }
}
