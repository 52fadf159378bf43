package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.await;
import static io.ringkv.server.replica.Hosts.group;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.LedgerState;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member whose files hold less than it acknowledged, though nothing in them looks damaged. Guards against: it takes
 * part as before, and an entry is lost, or a second leader elected, with its vote.
 */
class ForgetfulReplicaIT {
    private static final int KEPT_BYTES = 600;

    @TempDir
    private Path root;

    private Hosts hosts;

    @BeforeEach
    void prepare() {
        hosts = new Hosts(root);
        hosts.startAll(3);
        hosts.create(1, 1, 2, 3);
        // The ledgers note now how far the log goes, and not again for long: they shall not be what finds the loss.
        for (int number = 1; number <= 3; number++) {
            Path ledger = hosts.data(number).resolve("ledger");
            await("the first note in " + ledger, () -> committedFloor(ledger) >= 0);
        }
        for (int i = 0; i < 30; i++) {
            hosts.put(1, "k" + i, "v");
        }
        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, 1, "k29", "v");
        }
    }

    @AfterEach
    void stop() {
        hosts.close();
        assertThat(hosts.incidents).isEmpty();
    }

    private static long committedFloor(Path ledger) {
        LedgerEntry entry = ReplicaLedger.open(ledger, false).entry(group(1));
        return entry == null ? -1 : entry.committedFloor();
    }

    private GroupDirectory directory(int number) {
        return GroupDirectory.of(hosts.data(number).resolve("raft"), group(1));
    }

    private int follower() {
        int leader = hosts.numberOf(hosts.awaitLeader(1));
        return leader == 3 ? 2 : 3;
    }

    /** Leaves the entries that the ledger knows of, so that the log looks as if a crash had cut its last one. */
    private void cutLog(int number) throws IOException {
        Path current = directory(number).path().resolve("current");
        // Each leader begins a file, and the first leader may have been replaced at once.
        TreeMap<Long, Path> logs = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(current, "log_*")) {
            files.forEach(log -> logs.put(
                    Long.parseLong(log.getFileName().toString().replaceAll("log_(inprogress_)?|-.*", "")), log));
        }
        long begin = logs.floorKey(committedFloor(hosts.data(number).resolve("ledger")));
        byte[] kept = Arrays.copyOf(Files.readAllBytes(logs.get(begin)), KEPT_BYTES);
        for (Path log : logs.tailMap(begin).values()) {
            Files.delete(log);
        }
        Files.write(current.resolve("log_inprogress_" + begin), kept);
    }

    private void awaitLoss(int number, String reason) {
        await("the loss on " + number, () -> hosts.report(number, 1).getLedgerState() == LedgerState.LEDGER_STATE_LOST);
        assertThat(hosts.report(number, 1).getFailure()).contains(reason);
        hosts.put(1, "after", "v");
    }

    @Test
    void isLostWhenItsLogEndsBelowWhatItAcknowledgedBeforeItWasKilled() throws IOException {
        int follower = follower();
        hosts.kill(follower);
        cutLog(follower);
        hosts.start(follower);
        awaitLoss(follower, "were acknowledged");
    }

    @Test
    void isLostWhenALeaderDiesAndItsLogEndsBelowWhatItHadAnswered() throws IOException {
        int leader = hosts.numberOf(hosts.awaitLeader(1));
        hosts.kill(leader);
        cutLog(leader);
        hosts.start(leader);
        awaitLoss(leader, "were acknowledged");
    }

    /** Guards against: its term is raised first, and then a later leader may have removed what it had acknowledged. */
    @Test
    void isLostWhenItsHostCrashesAndTheLastEntryItAcknowledgedIsGone() throws IOException {
        int follower = follower();
        hosts.kill(follower);
        acknowledgeOneMore(follower);
        hosts.bootId = "boot-2";
        hosts.start(follower);
        awaitLoss(follower, "were acknowledged");
    }

    /** As if the disk had lost the last entry, which nobody had called committed yet. */
    private void acknowledgeOneMore(int number) throws IOException {
        long term = directory(number).term();
        long end = Objects.requireNonNull(directory(number).last()).index();
        Path promises = directory(number).path().resolve("promises");
        ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(promises));
        for (int at = 0; at < file.capacity(); at += 64) {
            // Term and index of what was acknowledged; the checksum is behind the next number.
            file.putLong(at + 32, term).putLong(at + 40, end + 1);
            CRC32C crc = new CRC32C();
            crc.update(file.array(), at + 8, 48);
            file.putInt(at + 56, (int) crc.getValue());
        }
        Files.write(promises, file.array());
        assertThat(directory(number).acknowledgedEnd()).isEqualTo(end + 1);
    }

    @Test
    void isLostWhenOnlyItsLeaderRemembersWhatItHeld() throws IOException {
        int follower = follower();
        hosts.kill(follower);
        cutLog(follower);
        Files.delete(directory(follower).path().resolve("promises"));
        hosts.start(follower);
        awaitLoss(follower, "its leader knows");
    }

    /**
     * Guards against: the beginning of the log that it was sent so far names its server, for a replica that was
     * deleted; it votes by that, and elects one that was replaced long ago.
     */
    @Test
    void isLostWhenAllItHasOfTheLogIsAboutAReplicaThatItsServerHadBefore() throws IOException {
        int remade = follower();
        hosts.kill(remade);
        Path beginning = Files.createDirectory(root.resolve("beginning"));
        copyLog(directory(remade).path().resolve("current"), beginning);
        hosts.start(remade);
        Changes changes = new Changes(hosts, 1);
        changes.remove(remade);
        changes.clean(remade);
        changes.prepare(changes.fence(), remade);

        hosts.kill(remade);
        copyLog(beginning, directory(remade).path().resolve("current"));
        hosts.start(remade);
        awaitLoss(remade, "refers to an earlier replica");

        changes.add(remade);
        hosts.awaitValue(remade, 1, "after", "v");
    }

    private static void copyLog(Path from, Path to) throws IOException {
        try (DirectoryStream<Path> logs = Files.newDirectoryStream(from, "log_*")) {
            for (Path log : logs) {
                Files.copy(log, to.resolve(log.getFileName()));
            }
        }
    }

    @Test
    void raisesItsTermWhenItsVoteIsNotTheOneItGave() throws IOException {
        int follower = follower();
        hosts.kill(follower);
        long term = directory(follower).term();
        Path meta = directory(follower).path().resolve("current").resolve("raft-meta");
        String text = Files.readString(meta, StandardCharsets.UTF_8);
        assertThat(text).contains("votedFor=0");
        // Still an id, and that of nobody.
        Files.writeString(meta, text.replace("votedFor=0", "votedFor=1"), StandardCharsets.UTF_8);
        assertThat(directory(follower).keepsTermAndVote(Hosts.id(follower).value()))
                .isFalse();

        hosts.start(follower);
        hosts.put(1, "after", "v");
        hosts.awaitValue(follower, 1, "after", "v");
        assertThat(directory(follower).term()).isGreaterThan(term + GroupDirectory.TERMS_AFTER_HOST_STOP - 1);
        assertThat(hosts.report(follower, 1).getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_MEMBER);
    }

    @Test
    void comesBackAfterEveryKillWithoutDisturbingItsLeader() throws IOException {
        for (int round = 0; round < 6; round++) {
            int killed = round % 3 + 1;
            boolean led = hosts.numberOf(hosts.awaitLeader(1)) == killed;
            hosts.kill(killed);
            assertThat(directory(killed).keepsTermAndVote(Hosts.id(killed).value()))
                    .isTrue();
            String key = "round " + round;
            hosts.put(1, key, "v");
            long term = hosts.awaitLeader(1).division().term();
            hosts.start(killed);
            hosts.awaitValue(killed, 1, key, "v");
            assertThat(hosts.awaitLeader(1).division().term())
                    .as("%s; led before: %s", key, led)
                    .isEqualTo(term);
        }
    }
}
