package io.ringkv.cli.backup;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.backup.Manifest;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Describes a backup in the output of commands. */
public final class BackupReport {

    private BackupReport() {}

    /** The JSON fields that describe a backup. */
    public static Map<String, @Nullable Object> describe(Manifest manifest) {
        Map<String, @Nullable Object> document = Console.document();
        document.put("backup", manifest.id());
        document.put("cluster", manifest.cluster().toString());
        document.put("createdAt", manifest.created().toString());
        document.put("shards", manifest.shards().size());
        document.put("records", manifest.digest().records());
        document.put("bytes", manifest.fileBytes());
        document.put("dataBytes", manifest.dataBytes());
        document.put("base", manifest.base() == null ? null : manifest.base().id());
        document.put("digest", manifest.digest().hex());
        document.put(
                "keyspaces",
                manifest.keyspaces().stream().map(Manifest.Keyspace::name).toList());
        document.put("users", !manifest.usersChecksum().isEmpty());
        return document;
    }

    /** For example {@code 1 000 records (1.5 MiB), digest 12ab...}. */
    public static String summarize(Manifest manifest) {
        return Sizes.count(manifest.digest().records(), "record") + " (" + Sizes.bytes(manifest.fileBytes())
                + (manifest.base() == null ? "" : " of changes") + "), digest "
                + manifest.digest().hex()
                + (manifest.keyspaces().isEmpty()
                        ? ""
                        : "; keyspaces: " + manifest.keyspaces().size() + ", with "
                                + Sizes.count(manifest.keyspaces().stream()
                                        .mapToLong(keyspace -> keyspace.digest().records())
                                        .sum())
                                + " keys and leases");
    }
}
