package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import org.junit.jupiter.api.Test;

/** The rules that a shard applies to a mirror and to a fenced keyspace. */
final class KeyspaceMirrorTest {
    private final KeyspaceShard shard = new KeyspaceShard();

    KeyspaceMirrorTest() {
        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(6));
        shard.admin("name: 'm' id: 1 create { load_revision: 10 mirror { tag: 5 owner: 7 } }");
        shard.admin(
                "name: 'm' id: 1 load { entries { lease: '\\0\\0\\0\\0\\0\\0\\0\\3' version: 5 expires_at: 1 } entries { "
                        + entry("held", "1", 10) + " lease: '\\0\\0\\0\\0\\0\\0\\0\\3' } }");
        shard.admin("name: 'm' id: 1 open_millis: 0");
    }

    private static String entry(String key, String value, long revision) {
        return "key: '%s' value: '%s' create_revision: %d mod_revision: %d version: 1"
                .formatted(key, value, revision, revision);
    }

    private static String put(String key, long revision) {
        return " revisions { number: %d changes { %s } }".formatted(revision, entry(key, "v", revision));
    }

    private ErrorCode step(String text) {
        return shard.admin("name: 'm' id: " + shard.record("m").getId() + " mirror { " + text + " }");
    }

    @Test
    void appliesEachRevisionOnceAndOnlyInOrder() {
        assertThat(step("changes {" + put("a", 11) + "}")).isEqualTo(ErrorCode.OK);
        assertThat(step("changes {" + put("again", 11) + put("b", 12) + "}")).isEqualTo(ErrorCode.OK);
        assertThat(step("changes {" + put("gap", 14) + "}")).isEqualTo(ErrorCode.RESTORE_MISMATCH);
        assertThat(
                        step(
                                "changes { revisions { number: 13 changes { key: 'a' create_revision: 9 mod_revision: 13 version: 2 } } }"))
                .isEqualTo(ErrorCode.RESTORE_MISMATCH);
        assertThat(step("owner: 8 changes {" + put("foreign", 13) + "}")).isEqualTo(ErrorCode.CONDITION_FAILED);

        assertThat(shard.keys("m", "")).containsExactly("a=v", "b=v", "held=1");
        assertThat(shard.record("m").getRevision()).isEqualTo(12);
    }

    @Test
    void refusesClientsAndEndsNoLeaseByItself() {
        assertThat(shard.put("m", "k", "v", 0).code()).isEqualTo(ErrorCode.KEYSPACE_MIRRORED);
        assertThat(shard.write("m", "revoke: 3").code()).isEqualTo(ErrorCode.KEYSPACE_MIRRORED);
        assertThat(shard.query("m", "needs_source: true range { span { start: 'held' } }")
                        .code())
                .isEqualTo(ErrorCode.KEYSPACE_MIRRORED);
        assertThat(shard.admin("name: 'm' id: 1 delete_unused: true")).isEqualTo(ErrorCode.KEYSPACE_MIRRORED);
        shard.expireAt(60_000);
        step("changes { ended_leases: 3 }");
        assertThat(shard.record("m").getLeases()).isOne();

        assertThat(step("promote { revision: 10 }")).isEqualTo(ErrorCode.OK);
        shard.expireAt(64_000);
        assertThat(shard.keys("m", "")).containsExactly("held=1");
        shard.expireAt(66_000);
        assertThat(shard.keys("m", "")).isEmpty();
    }

    @Test
    void opensOnlyForTheLatestAttemptAtItsRevision() {
        step("attempt_id: 1");
        step("attempt_id: 2");
        step("attempt_id: 2");

        assertThat(step("promote { attempt: 1 revision: 10 }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(step("promote { attempt: 2 revision: 11 }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(step("promote { attempt: 2 revision: 10 }")).isEqualTo(ErrorCode.OK);
        assertThat(step("attempt_id: 3")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(step("changes {" + put("late", 11) + "}")).isEqualTo(ErrorCode.CONDITION_FAILED);
    }

    @Test
    void keepsItsStateUntilANewCopyIsCompleteAndThenInstallsItAlone() {
        step("copy { id: 9 revision: 4 }");
        for (int part = 0; part < 6; part++) {
            step("part { copy: 9 index: %d load { entries { %s } } }".formatted(part, entry("k" + part, "new", 4)));
        }
        assertThat(step("part { copy: 9 index: 7 }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(step("promote { force: true }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(shard.keys("m", "")).containsExactly("held=1");

        step("part { copy: 9 index: 6 }");
        assertThat(shard.query("m", "").code()).isEqualTo(ErrorCode.KEYSPACE_NOT_FOUND);
        shard.expireAt(1_000);

        assertThat(shard.keys("m", "")).hasSize(6).allMatch(key -> key.endsWith("=new"));
        assertThat(shard.record("m"))
                .matches(record -> record.getRevision() == 4 && record.getId() == 9 && record.getLeases() == 0);
        assertThat(shard.admin("name: 'm' id: 9 delete: true")).isEqualTo(ErrorCode.OK);
        assertThat(shard.record("m").getStoredBytes()).isZero();
    }

    @Test
    void aFenceKeepsLeasesFromExpiringUntilItIsLifted() {
        shard.write("a", "grant { lease: 3 ttl_seconds: 5 }");
        shard.put("a", "held", "1", 3);
        String fence = " { corrupt: true member: "
                + KeyspaceMirrors.fenceOf(shard.record("m").getMirror()) + " }";
        shard.admin("name: 'a' id: 1 raise" + fence);
        shard.expireAt(60_000);
        assertThat(shard.keys("a", "")).containsExactly("held=1");
        assertThat(shard.admin("name: 'a' id: 1 mirror { claim { fenced_by: 6 } }"))
                .isEqualTo(ErrorCode.CONDITION_FAILED);

        shard.admin("name: 'a' id: 1 disarm" + fence);
        shard.expireAt(66_000);
        assertThat(shard.keys("a", "")).isEmpty();
    }

    private ErrorCode fence(String more) {
        return shard.admin("name: 'a' id: 1 fence { member: "
                + KeyspaceMirrors.fenceOf(shard.record("m").getMirror()) + " " + more + " }");
    }

    private ErrorCode renew() {
        return shard.shard
                .send(Opcode.KEYSPACE_RENEW, KeyspaceShard.operation("a", "renew: 3"))
                .code();
    }

    @Test
    void aFenceRefusesRenewalsOnceItIsSealedAndItsLeasesThenStartAgain() {
        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));
        shard.write("a", "grant { lease: 3 ttl_seconds: 5 }");
        shard.put("a", "held", "1", 3);
        assertThat(fence("seal: true")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(fence("epoch: 9")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(fence("")).isEqualTo(ErrorCode.OK);
        assertThat(renew()).isEqualTo(ErrorCode.OK);

        assertThat(fence("seal: true")).isEqualTo(ErrorCode.OK);
        assertThat(fence("")).as("a late copy of the first call").isEqualTo(ErrorCode.OK);
        assertThat(renew()).isEqualTo(ErrorCode.KEYSPACE_CORRUPT);

        shard.expireAt(4_900);
        shard.admin("name: 'a' id: 1 disarm { corrupt: true member: "
                + KeyspaceMirrors.fenceOf(shard.record("m").getMirror()) + " }");
        shard.expireAt(9_800);
        assertThat(renew()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aTenantLiftsAFenceOnlyUntilItIsSealed() {
        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));
        String alarm = " { corrupt: true by_tenant: true member: "
                + KeyspaceMirrors.fenceOf(shard.record("m").getMirror()) + " }";
        fence("");
        assertThat(shard.admin("name: 'a' id: 1 disarm" + alarm)).isEqualTo(ErrorCode.OK);
        assertThat(fence("seal: true")).isEqualTo(ErrorCode.CONDITION_FAILED);

        fence("");
        fence("seal: true");
        assertThat(shard.admin("name: 'a' id: 1 disarm" + alarm)).isEqualTo(ErrorCode.SAFETY_REFUSED);

        shard.admin("name: 'a' id: 1 raise" + alarm);
        assertThat(shard.admin("name: 'a' id: 1 disarm" + alarm)).isEqualTo(ErrorCode.OK);
        assertThat(KeyspaceMirrors.isSealed(shard.record("a"))).isTrue();
    }

    @Test
    void aFenceOfRelease06RefusesRenewalsFromLevel7() {
        shard.write("a", "grant { lease: 3 ttl_seconds: 5 }");
        shard.admin("name: 'a' id: 1 raise { corrupt: true member: "
                + KeyspaceMirrors.fenceOf(shard.record("m").getMirror()) + " }");
        assertThat(renew()).isEqualTo(ErrorCode.OK);

        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));

        assertThat(renew()).isEqualTo(ErrorCode.KEYSPACE_CORRUPT);
    }

    @Test
    void opensOnlyTheMirrorThatThePromotionNamesAndGivesItsLeasesMoreTime() {
        assertThat(step("promote { revision: 10 tag: 6 }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(step("promote { revision: 10 tag: 5 grace_millis: 3000 }")).isEqualTo(ErrorCode.OK);

        shard.expireAt(7_900);
        assertThat(shard.keys("m", "")).containsExactly("held=1");
        shard.expireAt(8_100);
        assertThat(shard.keys("m", "")).isEmpty();
    }

    @Test
    void staysClosedWhileItsUsersAreReplacedAndTakesTheLimitsWithTheKeys() {
        String copy = "copy { id: 9 revision: 4 limits { quota_bytes: 77 } }";
        step(copy);
        assertThat(step("close { id: 8 former_users: 1 }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        step("close { id: 9 former_users: 1 }");
        assertThat(shard.query("m", "").code()).isEqualTo(ErrorCode.KEYSPACE_NOT_FOUND);
        assertThat(step("promote { force: true }")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(shard.admin("name: 'm' id: 1 open_millis: 0")).isEqualTo(ErrorCode.CONDITION_FAILED);

        step("discard: true");
        assertThat(shard.keys("m", "")).containsExactly("held=1");
        assertThat(shard.record("m").getLimits().getQuotaBytes()).isNotEqualTo(77);

        step(copy);
        step("close { id: 9 former_users: 1 }");
        step("part { copy: 9 }");
        assertThat(shard.keys("m", "")).isEmpty();
        assertThat(shard.record("m").getLimits().getQuotaBytes()).isEqualTo(77);
    }

    @Test
    void takesFromAProcessOfRelease06OnlyALaterStateOfTheSameKeyspace() {
        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));
        assertThat(step("copy { id: 9 revision: 11 }")).as("of an etcd").isEqualTo(ErrorCode.SAFETY_REFUSED);
        step("adopt { history: 4 }");

        assertThat(step("copy { id: 9 revision: 11 source { history: 5 } }")).isEqualTo(ErrorCode.SAFETY_REFUSED);
        assertThat(step("copy { id: 9 revision: 9 source { history: 4 } }")).isEqualTo(ErrorCode.SAFETY_REFUSED);
        assertThat(step("copy { id: 9 revision: 11 source { history: 4 } }")).isEqualTo(ErrorCode.OK);
    }

    @Test
    void abandonsOnlyAFirstCopyThatHasNotOpened() {
        shard.admin("name: 'n' id: 1 create { load_revision: 10 mirror { tag: 5 } }");

        assertThat(step("abandon: true")).isEqualTo(ErrorCode.CONDITION_FAILED);
        assertThat(shard.admin("name: 'n' id: 1 mirror { abandon: true }")).isEqualTo(ErrorCode.OK);
        assertThat(shard.record("n").getState()).isEqualTo(KeyspaceRecord.State.DELETED);
    }

    @Test
    void aKeyspaceRecordsItsLastFourLeaders() {
        shard.shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));
        for (int term = 1; term <= 5; term++) {
            shard.shard.fixture.term = term;
            shard.put("a", "k", "1", 0);
            shard.put("a", "k", "2", 0);
        }

        assertThat(shard.record("a").getTimelinesList())
                .map(timeline -> timeline.getAfterRevision())
                .containsExactly(3L, 5L, 7L, 9L);
    }

    @Test
    void aLateBeatDoesNotOverstateTheTimeOfTheMirrorsState() {
        shard.shard.fixture.wallTimeMillis = 9_000;
        step("beat { lag_millis: 40 equal_wall_millis: 2000 }");
        step("beat { }");

        assertThat(KeyspaceMirrors.equalWallMillis(shard.record("m").getMirror()))
                .isEqualTo(2_000);
    }

    @Test
    void theLagGrowsWhileNoBeatArrives() {
        step("beat { lag_millis: 40 next_millis: 1000 }");
        KeyspaceMirror mirror = shard.record("m").getMirror();

        assertThat(KeyspaceMirrors.lagMillis(mirror, mirror.getBeatWallMillis() + 2_000))
                .isEqualTo(40);
        assertThat(KeyspaceMirrors.lagMillis(mirror, mirror.getBeatWallMillis() + 60_000))
                .isEqualTo(60_040);
    }
}
