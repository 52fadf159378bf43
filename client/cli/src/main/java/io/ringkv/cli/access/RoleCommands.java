package io.ringkv.cli.access;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import com.google.protobuf.ByteString;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.data.ByteArguments;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Table;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Role;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the subcommands of {@code ringkv role}. */
public final class RoleCommands {

    private RoleCommands() {}

    public static List<Object> all() {
        return List.of(new Add(), new Delete(), new ListAll(), new Grant(), new Revoke());
    }

    /** The arguments that name a role's right on a prefix. */
    static final class GrantArguments {
        @Parameters(index = "0", paramLabel = "ROLE", description = "The name of the role.")
        private String role = "";

        @Parameters(index = "1", paramLabel = "RIGHT", description = "read, write or readwrite.")
        private String right = "";

        @Parameters(index = "2", arity = "0..1", paramLabel = "PREFIX", description = "The beginning of the keys.")
        private String prefix = "";

        @Option(names = "--all-keys", description = "All keys instead of a prefix.")
        private boolean allKeys;

        @Option(
                names = "--keyspace",
                paramLabel = "NAME",
                description = "The keys of this keyspace of the etcd port, not the native ones.")
        private @Nullable String keyspace;

        @Mixin
        private final ByteArguments arguments = new ByteArguments();

        PrefixGrant grant() {
            refuseIf(
                    !List.of("read", "write", "readwrite").contains(right),
                    "The right is \"" + right + "\"; it must be read, write or readwrite");
            refuseIf(prefix.isEmpty() != allKeys, "Give either a prefix that is not empty, or --all-keys");
            return PrefixGrant.newBuilder()
                    .setPrefix(ByteString.copyFrom(arguments.bytes(prefix).toByteArray()))
                    .setKeyspace(keyspace == null ? "" : KeyspaceMessages.checkName(keyspace))
                    .setRead(right.startsWith("read"))
                    .setWrite(right.endsWith("write"))
                    .build();
        }
    }

    @Command(
            name = "add",
            description = {"Add a role without rights. The role admin is built in."},
            footer = {"", "Example:", "  ringkv role add orders"})
    static final class Add extends AccessCommand {
        @Parameters(index = "0", paramLabel = "ROLE", description = "The name of the role.")
        private String role = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(role).setAddRole(true);
        }

        @Override
        String done() {
            return "Role " + role + " was added.";
        }

        @Override
        String unchanged() {
            return "role " + role + " exists already.";
        }
    }

    @Command(
            name = "delete",
            description = {"Delete a role, and take it from its users."},
            footer = {"", "Example:", "  ringkv role delete orders"})
    static final class Delete extends AccessCommand {
        @Parameters(index = "0", paramLabel = "ROLE", description = "The name of the role.")
        private String role = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(role).setDeleteRole(true);
        }

        @Override
        String done() {
            return "Role " + role + " was deleted.";
        }

        @Override
        String unchanged() {
            return "there is no role " + role + ".";
        }
    }

    @Command(
            name = "grant",
            description = {"Let a role read or write the keys with a prefix."},
            footer = {
                "",
                "Examples:",
                "  ringkv role grant orders readwrite order/",
                "  ringkv role grant reports read --all-keys"
            })
    static final class Grant extends AccessCommand {
        @Mixin
        private final GrantArguments grant = new GrantArguments();

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(grant.role).setGrantPrefix(grant.grant());
        }

        @Override
        String done() {
            return "The right was granted to role " + grant.role + ".";
        }
    }

    @Command(
            name = "revoke",
            description = {"Take back a right that was granted on exactly this prefix."},
            footer = {"", "Example:", "  ringkv role revoke orders write order/"})
    static final class Revoke extends AccessCommand {
        @Mixin
        private final GrantArguments grant = new GrantArguments();

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(grant.role).setRevokePrefix(grant.grant());
        }

        @Override
        String done() {
            return "The right was revoked from role " + grant.role + ".";
        }

        @Override
        String unchanged() {
            return "role " + grant.role + " has no such right on exactly this prefix; see ringkv role list.";
        }
    }

    @Command(
            name = "list",
            description = {"List the roles with their rights."},
            footer = {"", "Example:", "  ringkv role list"})
    static final class ListAll extends ClientCommand {
        /** Only etcd's API grants rights on a range. */
        private static String rangeOf(PrefixGrant grant) {
            if (grant.getRangeEnd().isEmpty()) {
                return grant.hasRangeEnd() ? " (only this key)" : "";
            }
            return grant.getRangeEnd().equals(KeyspaceMessages.ZERO)
                    ? " (and all later keys)"
                    : " (up to "
                            + ByteText.visible(Bytes.wrap(grant.getRangeEnd().toByteArray())) + ")";
        }

        @Override
        protected int run(RingKvClient client, Console console) throws Exception {
            Table table = new Table("ROLE", "RIGHT", "PREFIX");
            table.row("admin", "admin", "(all keys)");
            List<Map<String, Object>> objects = new ArrayList<>();
            for (Role role : AccessCommand.report(client, timeout()).getRules().getRolesList()) {
                List<Map<String, @Nullable Object>> grants = new ArrayList<>();
                for (PrefixGrant grant : role.getGrantsList()) {
                    Bytes prefix = Bytes.wrap(grant.getPrefix().toByteArray());
                    String right = (grant.getRead() ? "read" : "") + (grant.getWrite() ? "write" : "");
                    table.row(
                            role.getName(),
                            right,
                            (prefix.isEmpty() ? "(all keys)" : ByteText.visible(prefix))
                                    + rangeOf(grant)
                                    + (grant.getKeyspace().isEmpty() ? "" : " in keyspace " + grant.getKeyspace()));
                    Map<String, @Nullable Object> object = new LinkedHashMap<>();
                    ByteText.putKey(object, prefix);
                    object.put("right", right);
                    if (grant.hasRangeEnd()) {
                        object.put(
                                "rangeEndBase64",
                                Base64.getEncoder()
                                        .encodeToString(grant.getRangeEnd().toByteArray()));
                    }
                    if (!grant.getKeyspace().isEmpty()) {
                        object.put("keyspace", grant.getKeyspace());
                    }
                    grants.add(object);
                }
                if (grants.isEmpty()) {
                    table.row(role.getName(), "none", "");
                }
                objects.add(new TreeMap<>(Map.of("name", role.getName(), "prefixes", grants)));
            }
            return AccessCommand.print(console, "roles", objects, table);
        }
    }
}
