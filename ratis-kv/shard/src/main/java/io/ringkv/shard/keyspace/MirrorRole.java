package io.ringkv.shard.keyspace;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.KeyspaceUpload;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;

/**
 * Makes a keyspace a mirror, applies the steps of its follower, and promotes it. Other administration passes through to
 * {@link KeyspaceLifecycle}.
 *
 * <p>Invariant: a planned promotion opens the keyspace only with the mirror's present attempt, and attempts only rise.
 * So once the next one has begun, an attempt's fence can be lifted from the source, however late its promotion arrives.
 */
final class MirrorRole {
    private final Keyspace keyspace;

    MirrorRole(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    void administer(KeyspaceAdminOp operation) {
        KeyspaceRecord.Builder description = keyspace.description;
        boolean exists = description.getId() == operation.getId();
        if (operation.hasMirror()) {
            KeyspaceRefusedException.unless(
                    exists && (keyspace.is(State.OPEN) || keyspace.is(State.LOADING)), ErrorCode.KEYSPACE_NOT_FOUND);
            apply(operation.getMirror());
            return;
        }
        if (exists && operation.hasDeleteUnused() && isLeftByRestore()) {
            description.clearMirror();
        } else if (exists && description.hasMirror()) {
            KeyspaceRefusedException.unless(
                    !operation.hasDeleteUnused() && !operation.hasRaise() && !operation.hasFence() && !isInstalling(),
                    operation.hasDelete() ? ErrorCode.LOCKED : ErrorCode.KEYSPACE_MIRRORED);
            if (operation.hasOpenMillis()) {
                require(description.getMirror().getCopy().getFormerUsers() == 0);
                description.setState(State.OPEN);
                return;
            } else if (operation.hasDelete()) {
                description.clearMirror();
            }
        }
        if (exists && (operation.hasFence() || operation.hasDisarm())) {
            new Fences(keyspace).apply(operation);
            return;
        }
        new KeyspaceLifecycle(keyspace).apply(operation);
        KeyspaceAdminOp.Create create = operation.getCreate();
        if (!exists && create.hasMirror()) {
            become(create.getMirror());
            if (create.getMirror().getRestoreRevision() != 0) {
                description
                        .getMirrorBuilder()
                        .setCheckedUsers(create.getMirror().getCheckedUsers())
                        .setRestoreRevision(create.getMirror().getRestoreRevision());
            }
            new MirrorCopy(keyspace).startAt(create.getLoadRevision(), create.getLacksEvents());
        }
    }

    /** Whether a complete copy is taking the place of the records. */
    boolean isInstalling() {
        return keyspace.description.getMirror().getCopy().getComplete();
    }

    /** Whether a restore that has not ended has created the mirror. Its next run loads the keyspace again. */
    private boolean isLeftByRestore() {
        KeyspaceMirror mirror = keyspace.description.getMirror();
        return mirror.getRestoreRevision() != 0
                && (keyspace.changes.meta().frozen() || (keyspace.is(State.LOADING) && !mirror.hasCopy()));
    }

    private void become(KeyspaceMirror mirror) {
        keyspace.description
                .clearAlarms()
                .clearUnsealedFences()
                .clearOrigins()
                .clearFormerMirror()
                .setMirror(KeyspaceMirror.newBuilder()
                        .setSource(mirror.getSource())
                        .setTag(mirror.getTag())
                        .setWithoutUsers(mirror.getWithoutUsers())
                        .setOwner(mirror.getOwner())
                        .setBeat(mirror.getBeat())
                        .setBeatWallMillis(keyspace.changes.wallTimeMillis()));
        recordLimits(mirror);
    }

    private void recordLimits(KeyspaceMirror wanted) {
        if (wanted.hasOwnLimits()) {
            keyspace.description.getMirrorBuilder().setOwnLimits(wanted.getOwnLimits());
        }
    }

    private void apply(MirrorStep step) {
        KeyspaceRecord.Builder description = keyspace.description;
        require(
                description.hasMirror()
                        ? step.getOwner() == 0
                                || step.getOwner() == description.getMirror().getOwner()
                        : step.hasClaim() || (keyspace.is(State.LOADING) && (step.hasChanges() || step.hasUpload())));
        switch (step.getStepCase()) {
            case CHANGES -> {
                KeyspaceRefusedException.unless(!isInstalling(), ErrorCode.LOCKED);
                new MirrorRevisions(keyspace).apply(step.getChanges());
            }
            case UPLOAD -> upload(step.getUpload());
            case CLAIM -> claim(step.getClaim());
            case BEAT -> beat(step.getBeat());
            case DISCARD -> copy().discard();
            case COPY -> copy().begin(step.getCopy());
            case PART -> copy().add(step.getPart());
            case CLOSE -> copy().close(step.getClose());
            case ABANDON -> abandon();
            case ADOPT -> adopt(step.getAdopt());
            case CHECKED_USERS -> recordUsers(step.getCheckedUsers());
            case ATTEMPT_ID -> beginAttempt(step.getAttemptId());
            case PROMOTE -> promote(step.getPromote());
            case STEP_NOT_SET -> throw new KeyspaceRefusedException(ErrorCode.INVALID_ARGUMENT);
        }
    }

    private MirrorCopy copy() {
        KeyspaceMirror.Copy copy = keyspace.description.getMirror().getCopy();
        require(keyspace.is(State.OPEN) || (copy.getFormerUsers() != 0 && !copy.getComplete()));
        return new MirrorCopy(keyspace);
    }

    private void abandon() {
        require(keyspace.is(State.LOADING) && !keyspace.description.getMirror().hasCopy());
        keyspace.description.clearMirror();
        new KeyspaceLifecycle(keyspace).purge();
    }

    private void adopt(KeyspaceMirror.Source source) {
        require(keyspace.is(State.OPEN));
        keyspace.description.getMirrorBuilder().setSource(source);
    }

    private void recordUsers(MirrorStep.CheckedUsers users) {
        KeyspaceMirror.Builder mirror = keyspace.description.getMirrorBuilder();
        require(mirror.getAttemptId() == users.getAttemptId());
        mirror.setCheckedUsers(users.getDigest());
    }

    /** The parts stay until their deadline, because the last one may be repeated. */
    private void upload(KeyspaceUpload part) {
        Uploads uploads = new Uploads(keyspace);
        if (uploads.add(part)) {
            apply(uploads.join(part, MirrorStep.parser(), whole -> {
                KeyspaceChecks.require(!whole.hasUpload(), "upload");
                KeyspaceChecks.check(whole, KeyspaceMessages.LARGEST_REQUEST_BYTES);
            }));
        }
    }

    private void claim(MirrorStep.Claim claim) {
        KeyspaceRecord.Builder description = keyspace.description;
        KeyspaceMirror wanted = claim.getMirror();
        if (!description.hasMirror()) {
            require(claim.getFencedBy() != 0
                    && description.getAlarmsList().stream()
                            .anyMatch(alarm -> KeyspaceMirrors.tagOf(alarm) == claim.getFencedBy()));
            become(wanted);
        } else if (description.getMirror().getOwner() != wanted.getOwner()) {
            require(claim.getFencedBy() == 0 && description.getMirror().getBeats() == claim.getBeats());
            description
                    .getMirrorBuilder()
                    .setOwner(wanted.getOwner())
                    .setBeats(claim.getBeats() + 1)
                    .mergeBeat(wanted.getBeat())
                    .setWithoutUsers(wanted.getWithoutUsers())
                    .getSourceBuilder()
                    .setAddress(wanted.getSource().getAddress())
                    .setName(wanted.getSource().getName());
        }
        recordLimits(wanted);
    }

    private void beat(KeyspaceMirror.Beat beat) {
        KeyspaceMirror.Builder mirror = keyspace.description.getMirrorBuilder();
        long now = keyspace.changes.wallTimeMillis();
        long lag = beat.hasLagMillis()
                ? beat.getLagMillis()
                : mirror.getBeat().getLagMillis() + Math.max(0, now - mirror.getBeatWallMillis());
        KeyspaceMirror.Beat reached = beat.hasLagMillis() ? beat : mirror.getBeat();
        mirror.setBeat(reached.toBuilder()
                        .setLagMillis(lag)
                        .setSourceRevision(beat.getSourceRevision())
                        .setNextMillis(beat.getNextMillis())
                        .setProblem(beat.getProblem()))
                .setBeatWallMillis(now)
                .setBeats(mirror.getBeats() + 1);
    }

    private void beginAttempt(long id) {
        KeyspaceMirror.Builder mirror = keyspace.description.getMirrorBuilder();
        if (mirror.getAttemptId() != id) {
            mirror.setAttemptId(id).setAttempt(mirror.getAttempt() + 1);
        }
    }

    private void promote(MirrorStep.Promotion promotion) {
        KeyspaceRecord.Builder description = keyspace.description;
        KeyspaceMirror mirror = description.getMirror();
        long last = description.getRevision();
        require(keyspace.is(State.OPEN) && mirror.getParts() == 0);
        require(promotion.getTag() == 0 || promotion.getTag() == mirror.getTag());
        require(promotion.getForce()
                || (promotion.getAttempt() == mirror.getAttempt() && promotion.getRevision() == last));
        description
                .clearMirror()
                .setFormerMirror(
                        mirror.toBuilder().clearCopy().setLastRevision(last).setForced(promotion.getForce()));
        if (promotion.getForce()) {
            keyspace.skipUnseenRevisions(Math.max(mirror.getRestoreRevision(), promotion.getLeastRevision()));
        }
        // The mirror has seen no renewals, so each lease gets its whole TTL, as after an election in etcd.
        new KeyspaceLeases(keyspace).prolongAll(Integer.toUnsignedLong(promotion.getGraceMillis()));
    }

    /**
     * Keeps a lease that is due from expiring if the keyspace is a mirror or fenced, and returns whether it is. A
     * mirror's lease thereby leaves the index by deadline.
     */
    boolean holds(byte[] leaseKey) {
        if (!keyspace.description.hasMirror()
                && !(KeyspaceMirrors.isFenced(keyspace.description)
                        && Feature.MIRRORS.isActive(keyspace.changes.meta().level()))) {
            return false;
        }
        byte[] record = keyspace.record(leaseKey);
        if (record != null) {
            new KeyspaceLeases(keyspace).prolong(leaseKey, record, 0);
        }
        return true;
    }

    private static void require(boolean condition) {
        KeyspaceRefusedException.unless(condition, ErrorCode.CONDITION_FAILED);
    }
}
