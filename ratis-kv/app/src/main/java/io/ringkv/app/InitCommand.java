package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.Profile;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.tls.ClusterKey;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv init}. It works on files and contacts no cluster. */
@Command(
        name = "init",
        description = {
            "Create the key of a new cluster, the certificate of its admin, and a profile.",
            "Each node needs cluster.key, and whoever has it has all rights. Clients need ca.crt.",
            "It keeps the files that exist, and writes only the missing ones."
        },
        footer = {"", "Examples:", "  ringkv init prod --peers kv1,kv2,kv3", "  ringkv init --dir keys"})
final class InitCommand extends RingKvTask {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            description = "The name of the profile. The files go to ~/.config/ringkv/NAME.")
    private @Nullable String name;

    @Option(
            names = "--peers",
            split = ",",
            paramLabel = "HOST",
            description = "The first nodes, as for ringkv node. They are the endpoints of the profile.")
    private List<String> peers = new ArrayList<>();

    @Option(names = "--dir", paramLabel = "DIR", description = "Write the files here. Without NAME, write no profile.")
    private @Nullable Path chosenDirectory;

    @Override
    protected int run(Console console) throws IOException {
        refuseIf(name == null && chosenDirectory == null, "Give a NAME with --peers, or --dir");
        refuseIf((name == null) != peers.isEmpty(), "A profile needs both a NAME and --peers");
        Path profile = name == null ? null : profileFile(name);
        Path directory = (chosenDirectory != null
                        ? chosenDirectory
                        : Objects.requireNonNull(profile).resolveSibling("../" + name))
                .toAbsolutePath()
                .normalize();
        String text = profile == null ? "" : profileText(directory);
        refuseIf(
                profile != null
                        && Files.exists(profile)
                        && !Files.readString(profile).equals(text),
                "The profile " + profile + " exists, and may be that of another cluster. Choose another name");

        Path key = directory.resolve(ClusterKey.FILE_NAME);
        List<Path> written =
                new ArrayList<>(ClusterKey.complete(key, context().clock().instant(), new SecureRandom()));
        if (profile != null && !Files.exists(profile)) {
            DurableFiles.createDirectories(Objects.requireNonNull(profile.getParent()));
            DurableFiles.replace(profile, text.getBytes(StandardCharsets.UTF_8));
            written.add(profile);
        }
        print(console, key, written);
        return 0;
    }

    private Path profileFile(String profile) {
        refuseIf(
                !profile.matches("\\w[\\w.-]*") || profile.equalsIgnoreCase("profiles"),
                "The name is \"" + profile + "\"; it must have letters, digits and _.- only, and not be profiles");
        refuseIf(
                profile.equals(Profile.DEFAULT_NAME),
                "The profile default would send every command to this cluster. Choose another name");
        return Profile.fileOf(profile, context().environment());
    }

    private String profileText(Path directory) {
        refuseIf(directory.toString().matches("(?s).*[#\\n].*"), "A profile cannot name the directory " + directory);
        Path admin = directory.resolve(ClusterKey.ADMIN_FILE_NAME);
        return "endpoints = "
                + peers.stream()
                        .map(peer -> NodeSettings.parsePeer(peer.strip()))
                        .map(HostPort::toString)
                        .collect(Collectors.joining(","))
                + "\ntls-ca = " + directory.resolve(ClusterKey.CA_FILE_NAME)
                + "\ntls-cert = " + admin
                + "\ntls-key = " + admin + "\n";
    }

    private void print(Console console, Path key, List<Path> written) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("key", key.toString());
            document.put("written", written.stream().map(Path::toString).toList());
            console.document(document);
            return;
        }
        if (!written.contains(key)) {
            console.line("Kept " + key);
        }
        written.forEach(file -> console.line("Wrote " + file));
        if (name != null) {
            console.say("Copy cluster.key to each host, and run there:");
            console.say("  ringkv node --data DIR --peers " + String.join(",", peers) + " --key cluster.key");
            console.say("Then: ringkv --profile " + name + " status --wait ready");
        }
    }
}
