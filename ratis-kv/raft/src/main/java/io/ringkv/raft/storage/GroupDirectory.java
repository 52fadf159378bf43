package io.ringkv.raft.storage;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.jspecify.annotations.Nullable;

/**
 * Creates, inspects and changes the files of one Raft group while the group is <em>not</em> open.
 *
 * <p>The names of log files are those of Ratis: {@code LogSegmentStartEnd}; their contents are read with Ratis' own
 * reader, which ignores an entry that was cut by a crash at the end of the newest file, and refuses anything else that
 * is damaged ({@code SegmentedRaftLogReader}).
 *
 * <p>Not thread-safe with itself for one group.
 */
public final class GroupDirectory {
    /** Added to a member's term after a host crash; more than the number of elections that it could have forgotten. */
    public static final long TERMS_AFTER_HOST_STOP = 100;

    private static final Pattern VOTER = Pattern.compile("([0-9a-f]{16}) (\\S+)");
    /** Written by Ratis whenever a configuration is applied. */
    private static final String CONFIGURATION = "raft-meta.conf";

    /** Ratis' copy of the voters with which the group was opened, until a configuration is applied. */
    private static final String BOOTSTRAP_CONFIGURATION = "raft-meta.bootstrap";

    private static final String FIRST_VOTERS = "first-voters";
    /** Name prefix of a directory under construction, which is moved into place when it is complete. */
    public static final String BEING_MADE = ".making-";

    private final Path storageDirectory;
    private final Path root;
    private final Path current;
    private final GroupId group;

    private GroupDirectory(Path storageDirectory, GroupId group) {
        this.storageDirectory = storageDirectory;
        this.group = group;
        this.root = storageDirectory.resolve(group.toString());
        this.current = root.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
    }

    /** Names the directory; touches nothing. */
    public static GroupDirectory of(Path storageDirectory, GroupId group) {
        return new GroupDirectory(storageDirectory, group);
    }

    /** The directory itself. */
    public Path path() {
        return root;
    }

    /** Whether it exists in any form. */
    public boolean exists() {
        return Files.exists(root);
    }

    /**
     * Whether it holds a term and vote. Without them Ratis would silently reformat it, with term 0.
     *
     * @throws DamagedRaftMetaException if the file that should hold them does not
     */
    public boolean holdsTermAndVote() throws IOException {
        return meta().read().isPresent();
    }

    /** The term it holds; 0 when there is none. */
    public long term() throws IOException {
        return meta().read().map(RaftMeta::term).orElse(0L);
    }

    /** Its term and vote. */
    RaftMetaFile meta() {
        return RaftMetaFile.of(storageDirectory, RaftIds.group(group));
    }

    /**
     * Makes the directory of a group that begins with these voters, durably, so that it can be opened like any other.
     * The directory appears complete or not at all.
     *
     * @throws IOException if it exists already, or on a failure of the disk
     */
    public void makeFirst(List<RaftMember> voters) throws IOException {
        make(made -> {
            made.meta().raiseTerm(1, RaftPeerId.valueOf(""));
            DurableFiles.replace(made.root.resolve(FIRST_VOTERS), encode(voters));
        });
    }

    /**
     * Makes the directory of a replica that joins a group, durably: without voters, so that it takes no part until a
     * leader makes it a voter, and with a term below which it obeys no leader (see {@link RaftMetaFile}). The directory
     * appears complete or not at all.
     *
     * @param floor at least 1; at most the term of the group's present leader
     * @param self this member: its vote in the term of the floor is its own
     * @throws IOException if it exists already, or on a failure of the disk
     */
    public void makeJoining(long floor, long self) throws IOException {
        make(made -> made.meta().raiseTerm(floor, RaftIds.peer(self)));
    }

    /**
     * Makes the directory of a group that begins with this member alone and with a snapshot, durably. The directory
     * appears complete or not at all.
     *
     * @param self this member
     * @param snapshot a durable file on the same file system; it is moved
     * @param position what it holds; the group's terms are above
     * @throws IOException if the directory exists already, or on a failure of the disk
     */
    public void makeRecovered(RaftMember self, Path snapshot, LogPosition position) throws IOException {
        makeFromSnapshot(List.of(self), snapshot, position);
    }

    /** Like {@link #makeRecovered} for a new group whose first voters all begin with the same snapshot. */
    public void makeFromSnapshot(List<RaftMember> voters, Path snapshot, LogPosition position) throws IOException {
        make(made -> {
            made.meta()
                    .raiseTerm(
                            position.term() + 1,
                            voters.size() == 1 ? RaftIds.peer(voters.get(0).id()) : RaftPeerId.valueOf(""));
            SnapshotDirectory.of(made.root).publish(snapshot, position);
            DurableFiles.replace(made.root.resolve(FIRST_VOTERS), encode(voters));
        });
    }

    private interface Contents {
        void write(GroupDirectory made) throws IOException;
    }

    private void make(Contents contents) throws IOException {
        if (exists()) {
            throw new IOException("the directory of group " + group + " exists already");
        }
        Path temporary = storageDirectory.resolve(BEING_MADE + group);
        DurableFiles.deleteTree(temporary);
        GroupDirectory made = new GroupDirectory(temporary, group);
        DurableFiles.createDirectories(made.current);
        DurableFiles.createDirectories(made.root.resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME));
        contents.write(made);
        DurableFiles.move(made.root, root);
        DurableFiles.deleteTree(temporary);
    }

    /**
     * The voters the group begins with, as long as this member knows none from the log: to be handed to Ratis when it
     * is opened. Empty once it does, or when it was never told.
     */
    @SuppressWarnings("MixedMutabilityReturnType")
    public List<RaftMember> firstVoters() throws IOException {
        Path file = root.resolve(FIRST_VOTERS);
        if (!Files.exists(file) || Files.exists(current.resolve(CONFIGURATION)) || last() != null) {
            return List.of();
        }
        List<RaftMember> voters = new ArrayList<>();
        for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
            Matcher matcher = VOTER.matcher(line);
            if (!matcher.matches()) {
                throw new IOException("damaged list of first voters: " + file);
            }
            voters.add(new RaftMember(Long.parseUnsignedLong(matcher.group(1), 16), matcher.group(2)));
        }
        return voters;
    }

    /**
     * Leaves {@link #firstVoters} as the only list of the initial voters. Ratis does not open a group whose own copy is
     * damaged, as a full disk or a power failure can leave it (Ratis: {@code ServerState#initialize}).
     */
    public void deleteBootstrapConfiguration() throws IOException {
        Files.deleteIfExists(current.resolve(BOOTSTRAP_CONFIGURATION));
    }

    /** Whether this member was there when the group began. */
    private boolean beganWithVoters() {
        return Files.exists(root.resolve(FIRST_VOTERS));
    }

    /**
     * Whether this member may have voted in elections that count: it is an initial voter, or its newest configuration
     * names it. A member that is still being added has a log too, but one in which only the others are voters.
     */
    public boolean isVoter(long self) throws IOException {
        return beganWithVoters() || newestConfigurationNames(self);
    }

    private static byte[] encode(List<RaftMember> voters) {
        StringBuilder text = new StringBuilder();
        for (RaftMember voter : voters) {
            text.append(RaftIds.text(voter.id()))
                    .append(' ')
                    .append(voter.address())
                    .append('\n');
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * The term may not be below the floor from now on; this member's vote in it is its own. See {@link RaftMetaFile}.
     */
    public void raiseTerm(long floor, long self) throws IOException {
        meta().raiseTerm(floor, RaftIds.peer(self));
    }

    /**
     * Raises the term after a host crash, before the group is opened. Ratis renames {@code raft-meta} without an fsync
     * of the directory (Ratis: {@code AtomicFileOutputStream}), so a vote may have been lost. The member cannot have
     * voted in a term far above all that it knows.
     */
    public void raiseTermAfterHostStop(long self) throws IOException {
        LogPosition last = last();
        AckState ackState = ackState();
        long known = Math.max(term(), Math.max(ackState.term(), last == null ? 0 : last.term()));
        raiseTerm(known + TERMS_AFTER_HOST_STOP, self);
    }

    private AckState ackState() throws IOException {
        AckState found = AckStateFile.read(root);
        return found == null ? AckState.NONE : found;
    }

    /**
     * Whether term and vote in {@code raft-meta}, which has no checksum, agree with the {@link AckState}, if there is
     * one. If not, the group may be opened only after {@link #raiseTermAfterHostStop}.
     *
     * @param self this member
     */
    public boolean keepsTermAndVote(long self) throws IOException {
        AckState ackState = AckStateFile.read(root);
        return ackState == null
                || ackState.isConsistentWith(meta().read().orElse(new RaftMeta(0, RaftMeta.NOBODY)), self);
    }

    /**
     * Index up to which this member has acknowledged the log, as far as can be known; -1 = nothing. A log, or snapshot,
     * that ends below has lost entries that others count on.
     */
    public long acknowledgedEnd() throws IOException {
        return ackState().leastEnd(term());
    }

    /** The copy of what Ratis notes of the configuration. */
    public ConfigurationCopy configurationCopy() {
        return new ConfigurationCopy(root, current.resolve(CONFIGURATION));
    }

    /** Opens the {@link AckStateFile} for the time that the group is open; null if the group has no term and vote. */
    public @Nullable AckStateFile openAckStateFile() throws IOException {
        RaftMeta meta = meta().read().orElse(null);
        return meta == null ? null : AckStateFile.open(root, meta);
    }

    /** Index of the first entry in the log; -1 when the log is empty. */
    public long firstIndex() throws IOException {
        for (LogSegments.Segment segment : segments()) {
            if (segment.end() >= 0 || readLast(segment) != null) {
                return segment.start();
            }
        }
        return -1;
    }

    /** The last entry in the log, or null when it is empty. */
    public @Nullable LogPosition last() throws IOException {
        List<LogSegments.Segment> segments = segments();
        for (int i = segments.size() - 1; i >= 0; i--) {
            LogPosition last = readLast(segments.get(i));
            if (last != null) {
                return last;
            }
        }
        return null;
    }

    /** Whether the log holds an entry of exactly this term and index. */
    public boolean contains(LogPosition position) throws IOException {
        boolean[] found = new boolean[1];
        for (LogSegments.Segment segment : segments()) {
            boolean may =
                    position.index() >= segment.start() && (segment.end() < 0 || position.index() <= segment.end());
            if (may) {
                read(segment, entry -> found[0] |= entry.equals(position));
            }
        }
        return found[0];
    }

    /**
     * Position of the newest configuration that this member knows: in its log, committed or not, or in
     * {@code raft-meta.conf} if that part of the log is purged. If the log is unreadable, only that file counts.
     *
     * @return {@link LogPosition#NONE} when it knows none
     */
    public LogPosition newestConfiguration() throws IOException {
        return LoggedConfiguration.newest(current, noted()).position();
    }

    /**
     * Whether the log has a change of voters after an index. Every change begins with a configuration that also has the
     * old ones.
     */
    public boolean changesVotersAfter(long index) throws IOException {
        boolean[] changes = {false};
        for (LogSegments.Segment segment : segments()) {
            if (segment.end() < 0 || segment.end() > index) {
                LogSegments.readEntries(
                        segment,
                        entry -> changes[0] |= entry.getIndex() > index
                                && entry.getConfigurationEntry().getOldPeersCount() > 0);
            }
        }
        return changes[0];
    }

    /** Whether the newest configuration names a member among its new or old voters. */
    public boolean newestConfigurationNames(long member) throws IOException {
        return LoggedConfiguration.newest(current, noted()).names(member);
    }

    /** The configuration that Ratis noted last, when it was applied; NONE if there is no such note. */
    public LogPosition notedConfiguration() throws IOException {
        return LoggedConfiguration.noted(current.resolve(CONFIGURATION)).position();
    }

    private LoggedConfiguration noted() throws IOException {
        return configurationCopy().noted();
    }

    /** Fsyncs its directories, which Ratis does not do. */
    public void force() throws IOException {
        DurableFiles.forceDirectory(current);
        DurableFiles.forceDirectory(root);
        DurableFiles.forceDirectory(storageDirectory);
    }

    private @Nullable LogPosition readLast(LogSegments.Segment segment) throws IOException {
        AtomicReference<@Nullable LogPosition> last = new AtomicReference<>();
        read(segment, last::set);
        return last.get();
    }

    private interface Visitor {
        void visit(LogPosition position);
    }

    private static void read(LogSegments.Segment segment, Visitor visitor) throws IOException {
        LogSegments.readEntries(segment, entry -> visitor.visit(new LogPosition(entry.getTerm(), entry.getIndex())));
    }

    /** The files of the log, in order. */
    public List<LogSegments.Segment> segments() throws IOException {
        return LogSegments.segmentsIn(current);
    }
}
