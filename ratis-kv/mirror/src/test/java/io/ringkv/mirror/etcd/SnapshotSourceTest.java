package io.ringkv.mirror.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.ibm.etcd.api.KeyValue;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.SnapshotWriter;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads what {@link SnapshotWriter} writes. EtcdSnapshotIT checks both against a real etcd. */
final class SnapshotSourceTest {
    private static final long REVISION = 99_999;
    private static final int HASH_BYTES = 32;

    private final Path directory;
    private AccessRules users = AccessRules.getDefaultInstance();

    SnapshotSourceTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static List<KeyValue> keys(int count, int valueBytes) {
        return IntStream.range(0, count)
                .mapToObj(i -> KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key/" + (100_000 + i)))
                        .setValue(ByteString.copyFrom(new byte[valueBytes]))
                        .setCreateRevision(2)
                        .setModRevision(2 + i * 7 % 1_000)
                        .setVersion(1 + i)
                        .build())
                .toList();
    }

    private byte[] snapshot(List<KeyValue> keys) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        SortedSpool spool = new SortedSpool(new SortedSpool.Disk(directory, bytes -> true), 100_000);
        try (SnapshotWriter writer = new SnapshotWriter(REVISION, spool)) {
            writer.addLease(-5, 600);
            for (KeyValue key : keys) {
                writer.addKey(key);
            }
            long[] announced = {0};
            byte[] hash = writer.write(users, bytes -> {
                announced[0] = bytes;
                return out;
            });
            assertThat(out.size()).isEqualTo(announced[0]);
            out.write(hash);
        }
        return out.toByteArray();
    }

    private List<Entry> read(byte[] file) throws IOException {
        return SnapshotSource.with(Files.write(directory.resolve("db"), file), directory, source -> {
            List<Entry> entries = new ArrayList<>();
            source.read(entries::add);
            assertThat(source.revision()).isEqualTo(REVISION);
            return entries;
        });
    }

    private void assertRefused(byte[] file, String reason) throws IOException {
        Path path = Files.write(directory.resolve("db"), file);
        assertThatThrownBy(() -> SnapshotSource.with(path, directory, source -> "an import has begun"))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining(reason);
    }

    /** Each leaf takes two keys, so the counts lie around those at which a branch is divided. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 199, 201, 203, 205, 20_405})
    void returnsTheKeysAndLeasesWithAndWithoutTheHash(int count) throws IOException {
        List<KeyValue> keys = keys(count, 1_400);
        List<Entry> expected = new ArrayList<>();
        expected.add(KeyspaceMessages.leaseEntry(KeyspaceMessages.leaseBytes(-5), 600, 600_000));
        keys.forEach(key -> expected.add(SnapshotSource.entryOf(key)));
        byte[] file = snapshot(keys);

        assertThat(read(file)).isEqualTo(expected);
        assertThat(read(Arrays.copyOf(file, file.length - HASH_BYTES))).isEqualTo(expected);
    }

    @Test
    void aKeyWhoseLeaseHasEndedGetsTheShortestOne() throws IOException {
        byte[] file = snapshot(List.of(keys(1, 1).get(0).toBuilder().setLease(7).build()));

        assertThat(read(file)).contains(KeyspaceMessages.leaseEntry(KeyspaceMessages.leaseBytes(7), 2, 2_000));
    }

    @Test
    void returnsUsersWithEveryKindOfPasswordAndTheirRoles() throws IOException {
        users = TextFormat.parse("""
                enabled: true
                users { name: 'certified' certificate: true roles: 'r' }
                users { name: 'old' password { iterations: 1000 salt: '%s' hash: '%s' } }
                users { name: 'root' password { bcrypt: true hash: '$2a$10$%s' } certificate: true roles: 'root' }
                roles { name: 'r' grants { read: true } grants { prefix: 'a' write: true }
                        grants { prefix: 'b' range_end: '' read: true } grants { prefix: 'c' range_end: 'x' read: true write: true } }
                """.formatted("s".repeat(16), "h".repeat(64), "b".repeat(53)), AccessRules.class);
        Path file = Files.write(directory.resolve("db"), snapshot(List.of()));

        assertThat(SnapshotSource.with(file, directory, SnapshotSource::users)).isEqualTo(users);
        assertDamagedUsersAreReadOrRefused(Files.readAllBytes(file));
    }

    private void assertDamagedUsersAreReadOrRefused(byte[] intact) throws IOException {
        int refused = 0;
        for (int at = 0; at < intact.length - HASH_BYTES; at++) {
            if (intact[at] != 0) {
                byte[] damaged = Arrays.copyOf(intact, intact.length - HASH_BYTES);
                damaged[at] ^= (byte) (1 << at % 8);
                try {
                    SnapshotSource.with(
                            Files.write(directory.resolve("db"), damaged), directory, SnapshotSource::users);
                } catch (RingKvException e) {
                    refused++;
                }
            }
        }
        assertThat(refused).isPositive();
    }

    @Test
    void aUserThatCannotBeImportedIsNamedAndDoesNotHinderTheKeys() throws IOException {
        users = TextFormat.parse(
                "users { name: 'slow' password { bcrypt: true hash: '$2a$31$" + "b".repeat(53) + "' } }",
                AccessRules.class);

        assertThat(read(snapshot(keys(1, 1)))).hasSize(2);
        assertThatThrownBy(() -> SnapshotSource.with(directory.resolve("db"), directory, SnapshotSource::users))
                .hasMessageContainingAll("slow", "a cost from 4 to 14");
    }

    @Test
    void failsIfEtcdCommitsDuringTheImport() throws IOException {
        byte[] file = snapshot(keys(3, 10));
        Path path = Files.write(directory.resolve("db"), file);
        // A high byte of the first header's transaction id.
        file[70] = 1;

        assertThatThrownBy(() -> SnapshotSource.with(path, directory, source -> {
                    assertThatCode(() -> Files.write(path, file)).doesNotThrowAnyException();
                    source.read(entry -> {});
                    return "imported";
                }))
                .hasMessageContaining("changed while it was read");
    }

    @Test
    void refusesAFileThatIsCutExtendedOrChanged() throws IOException {
        byte[] file = snapshot(keys(30, 300));
        for (int at = 1; at < file.length; at += at % 512 == 0 ? 32 : 480 - at % 32) {
            if (at != file.length - HASH_BYTES) {
                assertRefused(Arrays.copyOf(file, at), "The file");
            }
            byte[] changed = file.clone();
            changed[at] ^= 1;
            assertRefused(changed, "is damaged");
        }
        assertRefused(Arrays.copyOf(file, file.length + 1), "whole pages");
    }

    @Test
    void withoutAHashDamageToThePagesNeverLosesAKeySilently() throws IOException {
        byte[] file = snapshot(keys(30, 300));
        file = Arrays.copyOf(file, file.length - HASH_BYTES);
        List<Entry> expected = read(file);
        int refused = 0;
        for (int page = 0; page < file.length; page += 4_096) {
            // The header of the page, and its first element.
            for (int at = page; at < page + 32; at++) {
                byte[] changed = file.clone();
                changed[at] ^= 2;
                try {
                    assertThat(read(changed)).as("byte %d", at).isEqualTo(expected);
                } catch (RingKvException e) {
                    refused++;
                }
            }
        }
        assertThat(refused).isGreaterThan(200);
    }

    @Test
    void namesWhatIsWrongWithOtherFiles() throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(snapshot(List.of()));
        }

        assertRefused(packed.toByteArray(), "is compressed");
        assertRefused(new byte[0], "is empty");
        assertRefused("{\"kvs\":[]}".getBytes(StandardCharsets.UTF_8), "does not begin like a snapshot");
        assertRefused(
                snapshot(List.of(keys(1, 1).get(0).toBuilder()
                        .setKey(ByteString.copyFrom(new byte[5_000]))
                        .build())),
                "has 5000 bytes");
        assertThatThrownBy(() -> SnapshotSource.with(directory, directory, source -> ""))
                .hasMessageContaining("member/snap/db does not exist");
    }
}
