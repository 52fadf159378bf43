package io.ringkv.cli.access;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.SecretInput;
import io.ringkv.cli.output.Table;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.User;
import io.ringkv.rpc.UserToken;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the subcommands of {@code ringkv user}. */
public final class UserCommands {

    private UserCommands() {}

    public static List<Object> all() {
        return List.of(
                new Add(),
                new Delete(),
                new ListAll(),
                new Passwd(),
                new Token(),
                new Certificate(),
                new OwnKeyspace(),
                new Grant(),
                new Revoke());
    }

    /** The option for a password that is being set. It is hashed here, and never sent. */
    static final class NewPassword {
        private static final int CHARS_MIN = 8;

        @Option(
                names = "--new-password-file",
                paramLabel = "FILE",
                description = "Read the new password from this file; - is standard input. Default: a prompt.")
        private String file = "";

        PasswordHash hash(String user, CliContext context) {
            String password = file.isEmpty() ? ask(user, context) : SecretInput.read(file, context);
            refuseIf(
                    password.length() < CHARS_MIN || password.length() > Credentials.PASSWORD_CHARS_MAX,
                    "A password must have " + CHARS_MIN + " to " + Credentials.PASSWORD_CHARS_MAX + " characters");
            return user.contains("/") ? Passwords.hashInKeyspace(password) : Secrets.hash(password, Secrets.ITERATIONS);
        }

        void refuseWith(String option) {
            refuseIf(!file.isEmpty(), option + " and --new-password-file exclude each other");
        }

        private static String ask(String user, CliContext context) {
            String advice = "Use --new-password-file";
            String password = SecretInput.prompt("New password of " + user, advice, context);
            refuseIf(
                    !password.equals(SecretInput.prompt("The same again", advice, context)),
                    "The two passwords differ");
            return password;
        }
    }

    @Command(
            name = "add",
            description = {"Add a user."},
            footer = {
                "",
                "Examples:",
                "  ringkv user add root --role admin",
                "  ringkv user add shop --role orders --no-password --certificate"
            })
    static final class Add extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Option(names = "--role", split = ",", paramLabel = "ROLE", description = "Grant these roles.")
        private List<String> roles = new ArrayList<>();

        @Option(names = "--no-password", description = "The user will sign in with a token or a certificate.")
        private boolean noPassword;

        @Option(
                names = "--certificate",
                description = "Accept a client certificate whose common name is the user's name.")
        private boolean certificate;

        @Mixin
        private final NewPassword password = new NewPassword();

        @Override
        AccessChange.Builder change() {
            User.Builder added = User.newBuilder().addAllRoles(roles).setCertificate(certificate);
            if (noPassword) {
                password.refuseWith("--no-password");
            } else {
                added.setPassword(password.hash(user, context()));
            }
            return AccessChange.newBuilder().setName(user).setAddUser(added);
        }

        @Override
        String done() {
            return "User " + user + " was added.";
        }

        @Override
        String unchanged() {
            return "user " + user + " exists already.";
        }
    }

    @Command(
            name = "delete",
            description = {"Delete a user. Its open connections lose their rights."},
            footer = {"", "Example:", "  ringkv user delete shop"})
    static final class Delete extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(user).setDeleteUser(true);
        }

        @Override
        String done() {
            return "User " + user + " was deleted.";
        }

        @Override
        String unchanged() {
            return "there is no user " + user + ".";
        }
    }

    @Command(
            name = "passwd",
            description = {"Set or delete a user's password. Connections that used the old one lose their rights."},
            footer = {
                "",
                "Examples:",
                "  ringkv user passwd root",
                "  ringkv user passwd shop --new-password-file shop.password"
            })
    static final class Passwd extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Option(names = "--delete", description = "Delete the password.")
        private boolean delete;

        @Mixin
        private final NewPassword password = new NewPassword();

        @Override
        AccessChange.Builder change() {
            if (delete) {
                password.refuseWith("--delete");
                return AccessChange.newBuilder().setName(user).setDeletePassword(true);
            }
            return AccessChange.newBuilder().setName(user).setSetPassword(password.hash(user, context()));
        }

        @Override
        String done() {
            return "The password of " + user + (delete ? " was deleted." : " was set.");
        }
    }

    @Command(
            name = "token",
            description = {
                "Create a token and print it, or delete one.",
                "A token is shown only once. It replaces a token of the same name."
            },
            footer = {
                "",
                "Examples:",
                "  ringkv user token shop web-1 > shop.token",
                "  ringkv user token shop web-1 --delete"
            })
    static final class Token extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Parameters(index = "1", paramLabel = "NAME", description = "The name of the token.")
        private String name = "";

        @Option(names = "--delete", description = "Delete the token.")
        private boolean delete;

        private @Nullable String token;

        @Override
        AccessChange.Builder change() {
            if (delete) {
                return AccessChange.newBuilder().setName(user).setDeleteToken(name);
            }
            token = Secrets.newToken(user);
            return AccessChange.newBuilder()
                    .setName(user)
                    .setAddToken(UserToken.newBuilder().setName(name).setDigest(Secrets.digest(token)));
        }

        @Override
        String done() {
            return "Token " + name + " of " + user + " was deleted.";
        }

        @Override
        String unchanged() {
            return "user " + user + " has no token " + name + ".";
        }

        @Override
        @Nullable
        String newToken() {
            return token;
        }
    }

    @Command(
            name = "certificate",
            description = {"Accept client certificates whose common name is the user's name."},
            footer = {"", "Examples:", "  ringkv user certificate shop", "  ringkv user certificate shop --off"})
    static final class Certificate extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Option(names = "--off", description = "Stop accepting them.")
        private boolean off;

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(user).setSetCertificate(!off);
        }

        @Override
        String done() {
            return "Certificates of " + user + (off ? " are refused." : " are accepted.");
        }
    }

    @Command(
            name = "keyspace",
            description = {"Choose the keyspace that etcd.port serves to a user. The user also needs rights in it."},
            footer = {"", "Example:", "  ringkv user keyspace shop orders"})
    static final class OwnKeyspace extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Parameters(
                index = "1",
                paramLabel = "KEYSPACE",
                description = "The name of the keyspace, or - for that of the port.")
        private String keyspace = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder()
                    .setName(user)
                    .setSetKeyspace(keyspace.equals("-") ? "" : KeyspaceMessages.checkName(keyspace));
        }

        @Override
        String done() {
            return "User " + user + " uses the keyspace " + (keyspace.equals("-") ? "of the port" : keyspace) + ".";
        }
    }

    @Command(
            name = "grant",
            description = {"Give a role to a user."},
            footer = {"", "Example:", "  ringkv user grant shop orders"})
    static final class Grant extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Parameters(index = "1", paramLabel = "ROLE", description = "The name of the role.")
        private String role = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(user).setGrantRole(role);
        }

        @Override
        String done() {
            return "User " + user + " has the role " + role + ".";
        }
    }

    @Command(
            name = "revoke",
            description = {"Take a role from a user."},
            footer = {"", "Example:", "  ringkv user revoke shop orders"})
    static final class Revoke extends AccessCommand {
        @Parameters(index = "0", paramLabel = "USER", description = "The name of the user.")
        private String user = "";

        @Parameters(index = "1", paramLabel = "ROLE", description = "The name of the role.")
        private String role = "";

        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setName(user).setRevokeRole(role);
        }

        @Override
        String done() {
            return "User " + user + " no longer has the role " + role + ".";
        }

        @Override
        String unchanged() {
            return "user " + user + " does not have the role " + role + ".";
        }
    }

    @Command(
            name = "list",
            description = {"List the users with their roles and credentials."},
            footer = {"", "Example:", "  ringkv user list"})
    static final class ListAll extends ClientCommand {
        @Override
        protected int run(RingKvClient client, Console console) throws Exception {
            Table table = new Table("USER", "ROLES", "PASSWORD", "CERTIFICATE", "TOKENS", "KEYSPACE");
            List<Map<String, Object>> objects = new ArrayList<>();
            for (User user : AccessCommand.report(client, timeout()).getRules().getUsersList()) {
                List<String> tokens =
                        user.getTokensList().stream().map(UserToken::getName).toList();
                table.row(
                        user.getName(),
                        String.join(",", user.getRolesList()),
                        user.hasPassword() ? "yes" : "no",
                        user.getCertificate() ? "yes" : "no",
                        String.join(",", tokens),
                        user.getKeyspace());
                Map<String, Object> object = new LinkedHashMap<>();
                object.put("name", user.getName());
                object.put("roles", List.copyOf(user.getRolesList()));
                object.put("password", user.hasPassword());
                object.put("certificate", user.getCertificate());
                object.put("tokens", tokens);
                if (!user.getKeyspace().isEmpty()) {
                    object.put("keyspace", user.getKeyspace());
                }
                objects.add(object);
            }
            return AccessCommand.print(console, "users", objects, table);
        }
    }
}
