package io.ringkv.cli.access;

import com.google.protobuf.ByteString;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.SignInStatus;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements the subcommands of {@code ringkv auth}. */
public final class AuthCommands {

    private AuthCommands() {}

    public static List<Object> all() {
        return List.of(new Enable(), new Disable(), new Show());
    }

    @Command(
            name = "enable",
            description = {
                "Refuse every request that no role allows.",
                "Needs an admin who can sign in, and all servers running."
            },
            footer = {"", "Example:", "  ringkv auth enable"})
    static final class Enable extends AccessCommand {
        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setSetEnabled(true);
        }

        @Override
        String done() {
            return "Authentication is enabled.";
        }

        @Override
        String unchanged() {
            return "authentication is already enabled.";
        }
    }

    @Command(
            name = "disable",
            description = {
                "Allow everything to everybody. Users and roles are kept.",
                "With TLS, it needs auth.mode optional."
            },
            footer = {"", "Example:", "  ringkv auth disable --user root"})
    static final class Disable extends AccessCommand {
        @Override
        AccessChange.Builder change() {
            return AccessChange.newBuilder().setSetEnabled(false);
        }

        @Override
        String done() {
            return "Authentication is disabled.";
        }

        @Override
        String unchanged() {
            return "authentication is already disabled.";
        }
    }

    @Command(
            name = "status",
            description = {
                "Show whether authentication is enabled and who you are. An admin also sees which servers lack the latest rules."
            },
            footer = {"", "Example:", "  ringkv auth status --user root"})
    static final class Show extends ClientCommand {
        @Override
        protected int run(RingKvClient client, Console console) throws Exception {
            ClusterStatus status =
                    client.status(ReadOptions.defaults().withTimeout(timeout())).get();
            SignInStatus self = status.getSignIn();
            List<String> behind = self.getAdmin() && status.getComplete()
                    ? List.copyOf(AccessCommand.report(client, timeout()).getServersBehindList())
                    : null;
            if (console.json()) {
                Map<String, @Nullable Object> document = Console.document();
                document.put("enabled", self.getEnabled());
                document.put("user", self.getEnabled() ? self.getUser() : null);
                document.put("admin", self.getAdmin());
                document.put("encrypted", self.getEncrypted());
                document.put("serversBehind", behind);
                document.put(
                        "exposedKeyspaces",
                        self.getExposedKeyspacesList().stream()
                                .map(ByteString::toStringUtf8)
                                .toList());
                console.document(document);
                return 0;
            }
            console.line(
                    self.getEnabled()
                            ? "Authentication is enabled. You are " + self.getUser()
                                    + (self.getAdmin() ? ", an admin" : "")
                                    + (self.getEncrypted() ? ", over TLS." : ", without TLS.")
                            : "Authentication is disabled.");
            KeyspaceRules.warning(self.getExposedKeyspacesList()).ifPresent(console::line);
            if (behind != null) {
                console.line(
                        behind.isEmpty()
                                ? "All servers have the latest rules."
                                : "Servers without the latest rules: " + String.join(", ", behind));
            }
            return 0;
        }
    }
}
