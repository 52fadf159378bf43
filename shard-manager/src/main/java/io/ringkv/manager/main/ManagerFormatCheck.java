package io.ringkv.manager.main;

import com.google.common.collect.Lists;
import io.ringkv.manager.identity.KnownAddresses;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.manager.identity.ManagerIdentityFormat;
import io.ringkv.manager.log.EntryCodec;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.state.message.UnreadableLogException;
import io.ringkv.member.FormatCheck;
import io.ringkv.member.migration.OlderClusterCheck;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.tls.Exposure;
import io.ringkv.process.tls.Exposure.Membership;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks before a manager starts that this release can work with its files and with its cluster. */
public final class ManagerFormatCheck {
    private ManagerFormatCheck() {}

    /** Fails with {@code DATA_DIRECTORY_UNREADABLE} if a file in the data directory is of a newer release. */
    public static void run(Path directory) {
        FormatCheck check = FormatCheck.begin(directory, new ManagerIdentityFormat());
        if (check != null) {
            check.groups(
                    check.directory().resolve(ManagerProcess.LOG_DIRECTORY),
                    file -> newerPart(Files.readAllBytes(file), SnapshotCodec::decode),
                    entry -> newerPart(entry, EntryCodec::decode));
        }
    }

    /** Runs the checks of {@link Exposure} and {@link OlderClusterCheck} with what the data directory knows. */
    static void checkCluster(ManagerConfig config) {
        Path directory = config.dataDirectory();
        ManagerIdentity identity = DataDirectory.peek(directory, new ManagerIdentityFormat());
        Exposure.check(
                config.tls(),
                config.listenHost(),
                directory,
                identity == null || identity.cluster() == null ? Membership.NONE : Membership.WITH_OTHERS);
        List<String> peers = new ArrayList<>(Lists.transform(config.process().join(), HostPort::toString));
        if (identity != null && identity.bootstrapRecord() != null) {
            peers.addAll(identity.bootstrapRecord().clientAddresses());
        }
        peers.addAll(KnownAddresses.read(directory).all());
        OlderClusterCheck.beforeStart(
                DataDirectory.peekFormat(directory, new ManagerIdentityFormat()),
                identity == null ? null : identity.cluster(),
                peers,
                config.process().tls());
    }

    private static @Nullable String newerPart(byte[] bytes, Consumer<byte[]> decoder) {
        try {
            decoder.accept(bytes);
            return null;
        } catch (UnreadableLogException e) {
            return e.isUnknown() ? e.getMessage() : null;
        }
    }
}
