package io.ringkv.cli.transfer;

import com.google.common.collect.ImmutableMap;
import com.google.protobuf.ByteString;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.data.SnapshotOption;
import io.ringkv.cli.hint.OmittedKeyspaces;
import io.ringkv.cli.hint.Wildcards;
import io.ringkv.cli.transfer.format.TransferFormat;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv export [FILE]}. */
@Command(
        name = "export",
        description = {
            "Export all keys and values in key order, as JSON lines, JSON, TSV or CSV that 'ringkv import' can read.",
            "Prints the number of records and an order-independent digest (to standard error if the"
                    + " data goes to standard output). Without --snapshot, a key that changes "
                    + "meanwhile may appear with its old or new value. TTLs need --with-ttls, and leases are never exported.",
            "An export holds either the native keys or one keyspace, and names the keyspaces that it leaves out."
                    + " With --digest-only, it also prints the digest of each keyspace."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv export backup.jsonl",
            "  ringkv export backup.jsonl.gz",
            "  ringkv export --prefix user/ users.csv",
            "  ringkv export --prefix user/ --format tsv > users.tsv",
            "  ringkv export --keyspace default etcd.jsonl",
            "  ringkv export --digest-only"
        })
public final class ExportCommand extends ClientCommand {
    @Mixin
    private final ExportOutput output = new ExportOutput();

    @Option(
            names = "--keyspace",
            paramLabel = "NAME",
            description = "Export the keys of this keyspace, not the native ones.")
    private @Nullable String keyspace;

    @Mixin
    private final SnapshotOption snapshot = new SnapshotOption();

    @Option(
            names = "--with-ttls",
            description =
                    "Add the remaining TTL or the deadline of each key, for 'ringkv import --with-ttls'. Needs jsonl or json.")
    private boolean withTtls;

    private final AtomicLong droppedTtls = new AtomicLong();
    private final AtomicLong droppedLeases = new AtomicLong();

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    protected int run(RingKvClient client, Console console) throws IOException {
        refuseIf(
                withTtls && output.format() != TransferFormat.JSONL && output.format() != TransferFormat.JSON,
                "--with-ttls needs the format jsonl or json, not " + output.format());
        droppedTtls.set(0);
        droppedLeases.set(0);
        export(client, console);
        if (droppedTtls.get() > 0 && !output.isDigestOnly()) {
            console.warn("Keys exported without their TTL, which an import makes permanent: " + droppedTtls
                    + ". To keep TTLs, export and import JSON with --with-ttls.");
        }
        if (droppedLeases.get() > 0 && !output.isDigestOnly()) {
            console.warn("Keys exported without their lease, which an import makes permanent: " + droppedLeases + ".");
        }
        return 0;
    }

    private void export(RingKvClient client, Console console) throws IOException {
        if (!output.isDigestOnly() && output.file() != null) {
            console.say("An export has no " + (withTtls ? "" : "TTLs, ")
                    + "leases, revisions or users. See ringkv backup create.");
        }
        if (keyspace != null) {
            output.write(keysOf(client, keyspace), context(), console);
            return;
        }
        List<Map<String, Object>> digests = output.isDigestOnly() ? keyspaceDigests(client) : null;
        List<String> omitted = digests != null
                ? List.of()
                : OmittedKeyspaces.warn(
                        () -> OmittedKeyspaces.find(client, timeout()), OmittedKeyspaces.HOW_TO_READ, console::warn);
        output.write(
                sink -> scan(client, sink, console),
                ImmutableMap.of(
                        "keyspaces",
                        digests == null ? List.of() : digests,
                        "omittedKeyspaces",
                        omitted,
                        "droppedTtls",
                        droppedTtls,
                        "droppedLeases",
                        droppedLeases),
                context(),
                console);
        if (digests != null && !console.json()) {
            digests.forEach(each -> console.line("keyspace %s: %s records  digest %s"
                    .formatted(each.get("name"), each.get("records"), each.get("digest"))));
        }
    }

    /** Null if the user may not read keyspaces. */
    private @Nullable List<Map<String, Object>> keyspaceDigests(RingKvClient client) throws IOException {
        List<Map<String, Object>> digests = new ArrayList<>();
        try {
            for (KeyspaceRecord each : OmittedKeyspaces.list(client, timeout())) {
                DataDigest digest = new DataDigest();
                keysOf(client, each.getName()).read((key, value, expiry) -> digest.add(new TransferRecord(key, value)));
                if (digest.count() > 0) {
                    digests.add(
                            ImmutableMap.of("name", each.getName(), "records", digest.count(), "digest", digest.hex()));
                }
            }
            return digests;
        } catch (RingKvException e) {
            if (e.family() != ErrorFamily.FORBIDDEN) {
                throw e;
            }
            return null;
        }
    }

    private ExportOutput.Source keysOf(RingKvClient client, String name) {
        KeyspaceCalls calls = Shards.of(client).keyspace(name, timeout());
        ByteString prefix = ByteString.copyFrom(output.prefix().asByteBuffer());
        return sink -> {
            long revision = snapshot.given()
                    ? calls.read(KeyspaceReadOp.newBuilder()).join().getRevision()
                    : 0;
            KeyspacePager pages = new KeyspacePager(
                    prefix.isEmpty() ? KeyspaceMessages.ZERO : prefix,
                    start -> calls.read(KeyspaceReadOp.newBuilder()
                            .setRevision(revision)
                            .setContinued(snapshot.given())
                            .setRange(KeyspaceReadOp.Range.newBuilder()
                                    .setSpan(KeyspaceMessages.span(start, KeyspaceMessages.ZERO))
                                    .setLimit(Integer.MAX_VALUE))));
            while (pages.hasNext()) {
                for (Entry entry : pages.next().join().getEntriesList()) {
                    if (!entry.getKey().startsWith(prefix)) {
                        return;
                    }
                    droppedLeases.addAndGet(keyspace == null || entry.getLease().isEmpty() ? 0 : 1);
                    sink.accept(
                            Bytes.wrap(entry.getKey().toByteArray()),
                            Bytes.wrap(entry.getValue().toByteArray()));
                }
            }
        };
    }

    private void scan(RingKvClient client, ExportOutput.Sink sink, Console console) throws IOException {
        try (SnapshotOption.Reader keys =
                snapshot.open(client, ScanRequest.prefix(output.prefix()).withTimeout(timeout()))) {
            Iterator<KeyValue> scan = keys.scan().get();
            if (!(scan instanceof Scan) && !output.isDigestOnly()) {
                if (withTtls) {
                    throw new RingKvException(
                            ErrorCode.OPERATION_UNSUPPORTED,
                            "--snapshot needs a cut in this cluster, and cannot be combined with --with-ttls then");
                }
                console.say("This export reads a cut, and drops any TTLs and leases without counting them.");
            }
            if (!scan.hasNext()) {
                Wildcards.hint(output.prefix(), console);
            }
            while (scan.hasNext()) {
                KeyValue entry = scan.next();
                sink.accept(
                        entry.key(),
                        entry.value(),
                        scan instanceof Scan known ? known.expiry().flatMap(this::carry) : Optional.empty());
            }
        }
    }

    /** Returns the expiry to export, or counts it as dropped. */
    private Optional<Expiry> carry(KeyExpiry expiry) {
        Optional<Expiry> carried = withTtls && expiry.lease().isEmpty() ? expiry.toExpiry() : Optional.empty();
        if (carried.isEmpty()) {
            (expiry.lease().isPresent() ? droppedLeases : droppedTtls).incrementAndGet();
        }
        return carried;
    }
}
