package io.ringkv.app;

import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.tls.CertificateAuthority;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands of {@code ringkv tls}. They work on files and contact no cluster. */
abstract class CertificateCommand extends RingKvTask {
    private static final int DAYS_MAX = 3_650;

    @Option(names = "--dir", required = true, paramLabel = "DIR", description = "The directory of the CA.")
    private Path directory = Path.of("");

    @Option(names = "--days", paramLabel = "N", description = "How long a certificate is valid. Default: 365.")
    private int days = 365;

    final Duration lifetime() {
        refuseIf(days < 1 || days > DAYS_MAX, "--days is " + days + "; it must be 1 to " + DAYS_MAX);
        return Duration.ofDays(days);
    }

    final CertificateDirectory authority() {
        return new CertificateDirectory(directory, Instant.now(), new SecureRandom());
    }

    private List<Path> filesOf(String... names) {
        return Stream.of(names)
                .flatMap(name -> Stream.of(directory.resolve(name + ".crt"), directory.resolve(name + ".key")))
                .toList();
    }

    final void refuseToReplace(String advice, String... names) {
        for (Path file : filesOf(names)) {
            if (Files.exists(file)) {
                throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                        .sentence("The file " + file + " exists")
                        .advice(advice)
                        .build();
            }
        }
    }

    static List<String> checked(List<String> hosts) {
        List<String> stripped = hosts.stream().map(String::strip).distinct().toList();
        CertificateAuthority.checkHosts(stripped);
        return stripped;
    }

    static void checkName(String option, String name) {
        refuseIf(
                !name.matches("[\\p{L}\\p{N}_][\\p{L}\\p{N}_.@+-]{0,63}"),
                option + " is \"" + name + "\"; it must be up to 64 letters, digits and characters of _.@+-");
    }

    static void checkUser(String user) {
        if (KeyspaceNames.isName(user)) {
            return;
        }
        checkName("--user", user);
        refuseIf(user.equalsIgnoreCase(TlsMaterial.MEMBER_NAME), "The name " + user + " is reserved for members");
    }

    final void print(Console console, Instant expiry, String... names) {
        List<String> files = filesOf(names).stream().map(Path::toString).toList();
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("files", files);
            document.put("expires", expiry.toString());
            console.document(document);
        } else {
            files.forEach(console::line);
            console.say("Valid until " + expiry + ".");
        }
    }

    /** Implements {@code ringkv tls init}. */
    @Command(
            name = "init",
            description = {
                "Create a CA, a certificate for servers and managers, and one for a client.",
                "Servers and managers need ca.crt, member.crt and member.key. Clients need ca.crt, and may present"
                        + " client.crt with client.key. Only ringkv tls issue needs ca.key; keep it off the servers."
            },
            footer = {"", "Examples:", "  ringkv tls init --dir tls --hosts kv1.example.com,kv2.example.com,10.0.0.3"})
    static final class Init extends CertificateCommand {
        @Option(
                names = "--hosts",
                required = true,
                split = ",",
                paramLabel = "HOST",
                description = "The names and IP addresses under which the servers and managers are reached.")
        private List<String> hosts = new ArrayList<>();

        @Option(names = "--user", paramLabel = "NAME", description = "The name in client.crt. Default: admin.")
        private String user = "admin";

        @Override
        protected int run(Console console) {
            List<String> names = checked(hosts);
            Duration lifetime = lifetime();
            checkUser(user);
            refuseToReplace("Choose another --dir, or use this CA with ringkv tls issue", "ca", "member", "client");
            CertificateDirectory authority = authority();
            authority.create();
            authority.issueMember("member", names, lifetime);
            print(console, authority.issueClient("client", user, lifetime), "ca", "member", "client");
            return 0;
        }
    }

    /** Implements {@code ringkv tls issue}. */
    @Command(
            name = "issue",
            description = "Issue or renew a certificate with the CA of ringkv init or ringkv tls init.",
            footer = {
                "",
                "Examples:",
                "  ringkv tls issue --dir tls --user alice",
                "  ringkv tls issue --dir tls --user orders/shop",
                "  ringkv tls issue --dir tls --hosts kv4.example.com --name kv4",
                "  ringkv tls issue --dir tls --hosts kv1.example.com,kv2.example.com --force"
            })
    static final class Issue extends CertificateCommand {
        @Option(
                names = "--user",
                paramLabel = "NAME",
                description = "Issue a client certificate for this user, or for KEYSPACE/USER.")
        private @Nullable String user;

        @Option(
                names = "--hosts",
                split = ",",
                paramLabel = "HOST",
                description = "Issue a certificate for servers and managers with these names and IP addresses.")
        private List<String> hosts = new ArrayList<>();

        @Option(
                names = "--name",
                paramLabel = "NAME",
                description = "Write NAME.crt and NAME.key. Default: the user's name with _ for /, or member.")
        private @Nullable String name;

        @Option(
                names = "--keyspace-id",
                paramLabel = "ID",
                description = "With --user: open only the keyspace with this id, and its mirrors and restored copies."
                        + " ringkv keyspace show -o json prints the id.")
        private @Nullable String keyspaceId;

        @Option(names = "--force", description = "Replace existing files.")
        private boolean force;

        @Override
        protected int run(Console console) {
            refuseIf((user == null) == hosts.isEmpty(), "Give either --user or --hosts");
            if (user != null) {
                checkUser(user);
            }
            if (keyspaceId != null) {
                refuseIf(user == null, "--keyspace-id needs --user");
                refuseIf(
                        !keyspaceId.matches("\\p{XDigit}{16}"),
                        "--keyspace-id is \"" + keyspaceId + "\"; it must be 16 hexadecimal digits");
            }
            String file = name != null ? name : user != null ? user.replace('/', '_') : "member";
            checkName("--name", file);
            refuseIf(file.matches("(?i)ca|cluster"), "The files named " + file + " are the CA's; give a --name");
            if (!force) {
                refuseToReplace("Give another --name, or --force to replace it", file);
            }
            Instant expiry = user != null
                    ? authority().issueClient(file, user, keyspaceId, lifetime())
                    : authority().issueMember(file, checked(hosts), lifetime());
            print(console, expiry, file);
            return 0;
        }
    }
}
