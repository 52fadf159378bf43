package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ClusterId;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A restore must not open a keyspace silently if its backup cannot tell whether it was fenced. */
final class UnknownEndTest {
    private static final Manifest LEVEL_6 = manifest(6, SavedKeyspace.getDefaultInstance());
    private static final Manifest BY_OLD_RELEASE = manifest(7, SavedKeyspace.getDefaultInstance());
    private static final Manifest COMPLETE = manifest(7, SavedKeyspaces.of(KeyspaceRecord.getDefaultInstance()));

    @Test
    void warnsIfTheOldReleaseHasWrittenTheStateOrTheNewestPointAtLevel7() {
        assertThat(warning(BY_OLD_RELEASE, BY_OLD_RELEASE).orElseThrow()).contains("Release 0.6", "fenced");
        assertThat(warning(LEVEL_6, BY_OLD_RELEASE)).isPresent();
        assertThat(warning(BY_OLD_RELEASE, COMPLETE)).isPresent();
    }

    @Test
    void isSilentAboutBackupsThatHaveAllThatTheirLevelRecords() {
        assertThat(warning(LEVEL_6, LEVEL_6)).isEmpty();
        assertThat(warning(LEVEL_6, COMPLETE)).isEmpty();
        assertThat(warning(COMPLETE, COMPLETE)).isEmpty();
    }

    private static Optional<String> warning(Manifest restored, Manifest newest) {
        BackupContent content = new BackupContent() {
            @Override
            public Manifest manifest() {
                return restored;
            }

            @Override
            public Manifest latest() {
                return newest;
            }

            @Override
            public int length() {
                return 1;
            }

            @Override
            public Iterator<Entry> records(Manifest.File file, DataFile.Readers readers) {
                return Collections.emptyIterator();
            }
        };
        return new Backup(content, AccessRules.getDefaultInstance()).unknownEnd();
    }

    private static Manifest manifest(int level, SavedKeyspace saved) {
        Manifest.Keyspace keyspace = new Manifest.Keyspace(
                1, "shop", 2, KeyspaceLimits.getDefaultInstance(), 0, RecordDigest.EMPTY, 0, saved);
        return new Manifest(
                3,
                null,
                new ClusterId(new UUID(1, 1)),
                level,
                Instant.EPOCH,
                "",
                List.of(),
                List.of(keyspace),
                List.of(),
                List.of(),
                null);
    }
}
