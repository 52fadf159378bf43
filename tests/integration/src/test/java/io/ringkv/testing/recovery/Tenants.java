package io.ringkv.testing.recovery;

import com.google.protobuf.ByteString;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.Lineages;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Changes the state of keyspaces besides their keys: users, grants, alarms, fences and mirrors. Each step is applied to
 * the model too.
 */
final class Tenants {
    /** It is mirrored within the cluster, under the name {@link #STANDBY}. */
    static final String SOURCE = "pods";

    static final String STANDBY = "standby";

    private final Run run;
    private int counter;

    Tenants(Run run) {
        this.run = run;
    }

    private SortedMap<String, SortedMap<String, String>> keyspaces() {
        return run.model.contents.keyspaces();
    }

    /** Adds a user or a role to the cluster or to a keyspace, or gives a role of the cluster a right in a keyspace. */
    void changeAccess() {
        String keyspace = keyspaces().isEmpty() ? "" : run.any(keyspaces().keySet());
        boolean isOfCluster = keyspace.isEmpty() || run.chance(40);
        String prefix = isOfCluster ? "" : keyspace + "/";
        String role = prefix + "r" + ++counter;
        String user = prefix + "u" + counter;
        boolean hasRole = run.chance(70);
        if (hasRole) {
            change(role, AccessChange.newBuilder().setAddRole(true));
            run.model.contents.addAccess("role", role, "");
        }
        if (hasRole && !keyspace.isEmpty()) {
            PrefixGrant.Builder grant = PrefixGrant.newBuilder()
                    .setKeyspace(keyspace)
                    .setPrefix(ByteString.copyFromUtf8("k"))
                    .setRead(true);
            change(role, AccessChange.newBuilder().setGrantPrefix(grant));
            run.model.contents.addAccess(
                    "grant", keyspace + "/" + role.substring(prefix.length()), isOfCluster ? Contents.OF_CLUSTER : "");
        }
        change(user, AccessChange.newBuilder().setAddUser(User.getDefaultInstance()));
        boolean holdsRole = hasRole && !isOfCluster;
        if (holdsRole) {
            change(user, AccessChange.newBuilder().setGrantRole(role));
        }
        run.model.contents.addAccess("user", user, holdsRole ? "r" + counter : "");
    }

    private void change(String name, AccessChange.Builder change) {
        run.step(change.getChangeCase() + " " + name + " "
                + change.getGrantPrefix().getKeyspace());
        run.site
                .client()
                .admin()
                .change(
                        ChangeRequest.newBuilder()
                                .setChangeAccess(change.setName(name))
                                .build(),
                        Site.PATIENCE)
                .join();
    }

    /** Raises or disarms the alarm NOSPACE. */
    void changeAlarm() {
        String name = run.any(Applications.KEYSPACES);
        SortedMap<String, String> entries = keyspaces().get(name);
        if (entries == null || entries.containsKey(Contents.STATE)) {
            return;
        }
        boolean raises = entries.remove(Contents.ALARM) == null;
        run.step((raises ? "raise" : "disarm") + " an alarm in " + name);
        KeyspaceAlarm alarm = KeyspaceAlarm.newBuilder().setMember(1).build();
        KeyspaceCalls calls = Shards.of(run.site.client()).keyspace(name, Site.PATIENCE);
        KeyspaceAdminOp.Builder change = KeyspaceAdminOp.newBuilder();
        calls.administer(calls.describe().join().getId(), raises ? change.setRaise(alarm) : change.setDisarm(alarm))
                .join();
        if (raises) {
            entries.put(Contents.ALARM, "");
        }
    }

    /** Begins or continues the mirror, also a restored one, and sometimes promotes it. */
    void mirror(Applications applications) {
        SortedMap<String, String> source = keyspaces().get(SOURCE);
        if (source == null || !Contents.takesWrites(source)) {
            return;
        }
        if (!Contents.MIRROR.equals(keyspaces().getOrDefault(STANDBY, source).get(Contents.STATE))) {
            applications.deleteKeyspace(STANDBY, false);
        } else if (!Lineages.areRelated(lineageOf(STANDBY), lineageOf(SOURCE))) {
            // Without users, a mirror takes no other tenant's keys, and advises a deletion.
            run.check(
                    mirrorOnce().toString().contains("is another tenant"),
                    Guarantee.RESTORE_EQUALS_POINT,
                    "the standby has taken the keys of another tenant");
            applications.deleteKeyspace(STANDBY, false);
        }
        run.requireSuccess(mirrorOnce());
        run.hasGoneBack |= run.hasPromoted;
        SortedMap<String, String> standby = keyspaces().computeIfAbsent(STANDBY, first -> new TreeMap<>());
        standby.keySet().removeIf(Contents::isData);
        source.keySet().stream()
                .filter(Contents::isData)
                .forEach(entry -> standby.put(entry, Objects.requireNonNull(source.get(entry))));
        standby.put(Contents.STATE, Contents.MIRROR);
        if (run.chance(40)) {
            run.requireSuccess(run.command("keyspace", "promote", STANDBY));
            run.hasPromoted = true;
            standby.remove(Contents.STATE);
            source.put(Contents.STATE, "FENCED");
        }
    }

    private KeyspaceLineage lineageOf(String name) {
        return Lineages.ofState(Shards.of(run.site.client())
                .keyspace(name, Site.PATIENCE)
                .describe()
                .join());
    }

    private Outcome mirrorOnce() {
        return run.command(
                "keyspace",
                "mirror",
                STANDBY,
                "--source",
                SOURCE,
                "--from-cluster",
                run.site.endpoints(),
                "--once",
                "--without-users",
                "--accept-source");
    }
}
