package io.ringkv.cli.keyspace;

import io.ringkv.cli.backup.AtOption;
import io.ringkv.cli.backup.BackupInput;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.ListText;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.SavedKeyspaces;
import io.ringkv.rpc.support.UnboundCertificates;
import io.ringkv.support.restore.CertificateNotice;
import io.ringkv.support.restore.UserCopy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the subcommands of {@code ringkv keyspace}. */
public final class KeyspaceCommands {
    public static final String DESCRIPTION = "Manage the keyspaces that the etcd port serves.";

    private KeyspaceCommands() {}

    public static List<Object> all() {
        return List.of(
                new Create(),
                new ListAll(),
                new Show(),
                new SetLimits(),
                new Delete(),
                new AcceptCertificates(),
                new RestoreOne());
    }

    @Command(
            name = "create",
            description = {"Create an empty keyspace."},
            footer = {"", "Example:", "  ringkv keyspace create patroni --quota 64MiB"})
    static final class Create extends KeyspaceCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the keyspace.")
        private String name = "";

        @Mixin
        private final LimitOptions limits = new LimitOptions();

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return "created";
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            KeyspaceCalls calls = keyspace.calls();
            KeyspaceRecord former = calls.describe().get();
            lives().endIfDeleted(former, KeyspaceEnd.Users.KEEP_IF_LEFT, this::warn);
            calls.createEmpty(former, limits.limits(), ThreadLocalRandom.current())
                    .get();
            return keyspace.existing();
        }
    }

    @Command(
            name = "show",
            description = {"Show the place, revisions, sizes and limits of a keyspace."},
            footer = {"", "Example:", "  ringkv keyspace show default -o json"})
    static final class Show extends KeyspaceCommand {
        @Parameters(
                index = "0",
                arity = "0..1",
                paramLabel = "NAME",
                description = "The name of the keyspace. Default: default.")
        private String name = KeyspaceMessages.DEFAULT_NAME;

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return "";
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            return keyspace.existing();
        }
    }

    @Command(
            name = "set",
            description = {"Change the limits of a keyspace, or lift its fence."},
            footer = {"", "Example:", "  ringkv keyspace set default --quota 4GiB"})
    static final class SetLimits extends KeyspaceCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the keyspace.")
        private String name = "";

        @Mixin
        private final LimitOptions limits = new LimitOptions();

        @Option(
                names = "--lift-fence",
                description =
                        "Take writes again after a promotion, only if the successor will never serve. Watchers list again.")
        private boolean liftsFence;

        private @Nullable RingKvClient client;

        @Override
        void begin(RingKvClient client, KeyspaceCopy keyspace) {
            this.client = client;
        }

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return "changed";
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            boolean hasLimits = !limits.limits().equals(KeyspaceLimits.getDefaultInstance());
            refuseIf(!hasLimits && !liftsFence, "Give --quota or another limit to change");
            KeyspaceRecord found = keyspace.existing();
            if (hasLimits) {
                keyspace.calls().setLimits(found.getId(), limits.limits()).get();
            }
            if (liftsFence) {
                // The successor may have issued revisions before it was lost.
                long least = ClockRevisions.ofLiftedFence(context().clock().instant(), found.getRevision());
                for (KeyspaceAlarm alarm : KeyspaceMirrors.fencesAmong(found.getAlarmsList())) {
                    keyspace.calls()
                            .administer(
                                    found.getId(),
                                    KeyspaceAdminOp.newBuilder()
                                            .setDisarm(alarm)
                                            .setLeastRevision(least))
                            .get();
                }
                CertificateNotice.of(Objects.requireNonNull(client), List.of(keyspace.existing()), timeout())
                        .ifPresent(this::warn);
            }
            return keyspace.existing();
        }
    }

    @Command(
            name = "delete",
            description = {"Delete a keyspace with its keys, leases and history, and with its own users and roles."},
            footer = {"", "Example:", "  ringkv keyspace delete patroni --yes"})
    static final class Delete extends KeyspaceCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the keyspace.")
        private String name = "";

        @Option(names = "--yes", description = "Delete it even if it has keys.")
        private boolean isConfirmed;

        @Option(
                names = "--keep-users",
                description = "Keep its users, roles, grants and certificates, for a restore under the same name.")
        private boolean keepsUsers;

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return "deleted";
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            KeyspaceEnd.Users users = keepsUsers ? KeyspaceEnd.Users.KEEP : KeyspaceEnd.Users.DELETE_ONCE;
            // An earlier run may have ended between the keys and the users.
            lives().endIfDeleted(
                            keyspace.calls().describe().get(),
                            keepsUsers ? users : KeyspaceEnd.Users.DELETE_IF_UNRECORDED,
                            this::warn);
            KeyspaceRecord found = keyspace.existing();
            if (found.getKeys() > 0 && !isConfirmed) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence("The keyspace " + name + " has " + found.getKeys() + " keys")
                        .advice("Add --yes to delete them")
                        .build();
            }
            keyspace.delete(found.getId());
            lives().end(found, users);
            return keyspace.calls().describe().get();
        }
    }

    @Command(
            name = "accept-certificates",
            description = {
                "Let client certificates without a keyspace id open a keyspace that is a copy, or whose name was used before.",
                "They then also let in any other owner of the name, if the keyspace has a user of the same name."
            },
            footer = {
                "",
                "Examples:",
                "  ringkv keyspace accept-certificates shop",
                "  ringkv keyspace accept-certificates shop --off"
            })
    static final class AcceptCertificates extends KeyspaceCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the keyspace.")
        private String name = "";

        @Option(names = "--off", description = "Refuse them again.")
        private boolean off;

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return "told to " + (off ? "refuse" : "accept") + " certificates without its id";
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            KeyspaceRecord found = keyspace.existing();
            lives().acceptCertificates(!off);
            if (confirmsKeyspaces() && (off || UnboundCertificates.isCopy(found))) {
                lives().confirm(
                                off
                                        ? ConfirmedKeyspace.getDefaultInstance()
                                        : UnboundCertificates.confirmationOf(found));
            } else if (!off && UnboundCertificates.isCopy(found)) {
                warn("The keyspace is a copy, so run this command again after ringkv cluster upgrade.");
            }
            if (off && lives().admitsUnboundCertificates(found)) {
                throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                        .sentence("Certificates without an id still open keyspace " + name
                                + ", because its name has had no other owner")
                        .advice("To shut out a user's certificates, give its clients another user, and delete it")
                        .build();
            } else if (off && !confirmsKeyspaces()) {
                warn("Until ringkv cluster upgrade, those that were issued after the last deletion still open it.");
            }
            return found;
        }
    }

    @Command(
            name = "restore",
            description = {
                "Restore one keyspace from a backup into the running cluster.",
                "The keyspace must be absent or empty. Its keys keep their revisions, and watchers must list again.",
                "Exit code 1 if a user, role, lease, fence or mirror has not returned as it was; the command lists them."
            },
            footer = {"", "Example:", "  ringkv keyspace restore patroni --from /backups/monday"})
    static final class RestoreOne extends KeyspaceLoadCommand {
        private static final int NAMED_MAX = 20;
        private static final long LUA_REVISION_LIMIT = 100_000_000_000_000L;

        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the keyspace.")
        private String name = "";

        @Option(
                names = "--from",
                required = true,
                paramLabel = "DIR",
                description = "The backup or archive, or - for standard input.")
        private Path directory = Path.of("");

        @Option(names = "--source", paramLabel = "NAME", description = "The name in the backup, if that differs.")
        private String original = "";

        @Mixin
        private final AtOption at = new AtOption();

        @Option(
                names = "--revision",
                paramLabel = "N",
                description =
                        "Take the keyspace from an archive as it was at this revision. If revisions have repeated, --at selects the history.")
        private @Nullable Long revision;

        @Option(
                names = "--same-owner",
                description = "Give the keys to the users that were kept from a later keyspace of this name.")
        private boolean isSameOwner;

        private final List<String> missing = new ArrayList<>();
        private final List<String> warnings = new ArrayList<>();

        /** A restore under a free name needs no manager, so without one it goes ahead with a warning. */
        private void refuseUsersOfLaterOwner(KeyspaceCopy keyspace, List<Long> savedIds, Instant created) {
            List<Long> ids = savedIds;
            boolean keepsLaterOwner = false;
            try {
                if (savedIds.isEmpty()) {
                    ids = lives().idsEndedSince(created);
                }
                keepsLaterOwner = !ids.isEmpty() && lives().keepsLaterOwner(ids);
            } catch (RingKvException e) {
                warnings.add("It could not be checked whether the name has had another owner since the backup. "
                        + e.getMessage());
            }
            if (keepsLaterOwner) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence("The name " + name + " has been used again since the backup, and the users that"
                                + " were kept from that keyspace could read the restored keys")
                        .advice("Restore a later point, or add --with-users to return the keyspace to the owner"
                                + " in the backup. If the owner is the same, add --same-owner")
                        .build();
            }
            if (savedIds.isEmpty()) {
                // What an interrupted restore of such a backup has left is not open, and has none of these ids.
                KeyspaceRecord present = Waits.result(keyspace.calls().describe());
                if (present.getState() == KeyspaceRecord.State.OPEN) {
                    lives().requireSameOwner(present, ids);
                }
            }
        }

        /** Without a manager the restore goes ahead, and its keyspace refuses certificates without an id. */
        private void confirm(KeyspaceRecord former, Backup backup, Manifest.Keyspace file) {
            if (!confirmsKeyspaces()
                    || !backup.manifest()
                            .cluster()
                            .equals(Shards.of(client()).map().cluster())) {
                return;
            }
            try {
                lives().confirmRestored(former, file.saved().getLineage());
            } catch (RingKvException e) {
                warnings.add("The managers could not be told that the keyspace has kept its owner. " + e.getMessage());
            }
        }

        /** The keys are back without a manager, so its absence is reported and does not fail the restore. */
        private void resume(Backup backup, List<Long> ids) {
            try {
                if (lives().keepsLaterOwner(ids)) {
                    warnings.add("The name " + name + " has been used again since the backup, and the users and"
                            + " certificates of that owner were kept. So those of the backup's owner stay refused. To"
                            + " give the keyspace back to that one, delete it, and restore it with --with-users.");
                } else if (!ids.isEmpty()) {
                    lives().resume(ids, backup.users());
                } else if (lives().refusesCertificates()) {
                    warnings.add("The backup does not record which former keyspace " + name + " it holds, so their"
                            + " certificates stay refused. To let its clients in, " + UnboundCertificates.remedy(name)
                            + ".");
                }
            } catch (RingKvException e) {
                warnings.add(
                        "If the keyspace was deleted, its certificates are still refused; see ringkv keyspace accept-certificates. "
                                + e.getMessage());
            }
        }

        @Override
        protected String name() {
            return name;
        }

        @Override
        protected String done() {
            return missing.isEmpty() ? "restored and verified" : "restored only in part";
        }

        @Override
        int conclude(Console console, Map<String, @Nullable Object> document) {
            document.put("missing", missing);
            warnings.forEach(text -> console.warn("Warning: " + text));
            if (missing.isEmpty()) {
                return 0;
            }
            console.warn("The keys are restored and verified, but this has not returned as it was:");
            missing.forEach(text -> console.warn("  " + text));
            return ExitCode.FAILURE.value();
        }

        @Override
        protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
            String wanted = original.isEmpty() ? name : original;
            try (BackupInput input = new BackupInput(directory, context())) {
                Backup backup =
                        input.check(at.keyspace(wanted, revision, context().clock()), keyspace.progress());
                List<Manifest.Keyspace> files = backup.manifest().keyspaces();
                Manifest.Keyspace file = files.stream()
                        .filter(each -> each.name().equals(wanted))
                        .findFirst()
                        .orElseThrow(() -> RingKvException.builder(ErrorCode.KEYSPACE_NOT_FOUND)
                                .sentence("The backup has no keyspace " + wanted + "; it has " + "["
                                        + ListText.firstOf(
                                                files.stream()
                                                        .map(Manifest.Keyspace::name)
                                                        .toList(),
                                                NAMED_MAX)
                                        + "]")
                                .advice("Name one of them with --source")
                                .build());
                AccessRules users = KeyspaceRules.of(backup.users(), wanted);
                List<Long> ids =
                        wanted.equals(name) ? KeyspaceLives.idsOf(file.saved().getLineage()) : List.of();
                Instant created = backup.manifest().created();
                List<Long> possibleIds =
                        wanted.equals(name) && ids.isEmpty() && replacesUsers() ? lives().idsEndedSince(created) : ids;
                Runnable installUsers = usersOf(UserCopy.Source.of(users), possibleIds);
                if (wanted.equals(name) && !replacesUsers() && !isSameOwner) {
                    refuseUsersOfLaterOwner(keyspace, ids, created);
                }
                KeyspaceRecord former = keyspace.calls().describe().get();
                KeyspaceRecord restored = keyspace.restore(
                        backup,
                        file,
                        Shards.of(client()).map(),
                        0,
                        () -> {
                            installUsers.run();
                            confirm(former, backup, file);
                        },
                        missing::add);
                if (wanted.equals(name)) {
                    resume(backup, ids);
                }
                missing.addAll(missingUsers(backup.users(), wanted));
                CertificateNotice.of(client(), List.of(restored), timeout()).ifPresent(warnings::add);
                if (restored.hasMirror()) {
                    SavedKeyspaces.adviceOnMirrors(List.of(name)).ifPresent(warnings::add);
                }
                if (users.getEnabled()
                        && restored.getLeases() > 0
                        && !backup.manifest().hasLeaseOwners()) {
                    warnings.add(
                            "A backup of feature level " + backup.manifest().level()
                                    + " does not record who owns a lease, so the restored leases have no owner.");
                }
                if (restored.getRevision() >= LUA_REVISION_LIMIT) {
                    warnings.add(
                            "The revision has more than 14 digits, which Lua clients round. The former keyspace had such"
                                    + " revisions, or a clock is wrong.");
                }
                return restored;
            }
        }
    }

    @Command(
            name = "list",
            description = "List the keyspaces.",
            footer = {"", "Example:", "  ringkv keyspace list"})
    static final class ListAll extends ClientCommand {
        @Override
        protected int run(RingKvClient client, Console console) {
            KeyspaceReport report = new KeyspaceReport(
                    KeyspaceCommand.statusOf(client), KeyspaceCopy.list(Shards.of(client), timeout()));
            switch (console.format()) {
                case JSON -> {
                    console.document("keyspaces", report.objects());
                }
                case JSONL -> report.objects().forEach(console::jsonLine);
                case RAW -> report.keyspaces().forEach(keyspace -> console.line(keyspace.getName()));
                case TABLE, SVG -> console.table(report.table());
            }
            return 0;
        }
    }
}
