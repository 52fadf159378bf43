package io.ringkv.raft.storage;

import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Term and vote of a group that are missing or cannot be read. On a full disk Ratis puts an empty file into their place when it cannot
 * write the next ones (Ratis: {@code RaftStorageMetadataFileImpl#atomicWrite}, whose stream renames the file when it is closed, also after
 * an error). If that happened to most replicas, their shard would be lost as soon as they start again. Stateless.
 */
public final class LostTermAndVote {
    private static final Logger LOG = LoggerFactory.getLogger(LostTermAndVote.class);

    private LostTermAndVote() {}

    /** Does so if a group is there whose term and vote are not, and this member is a voter of it. */
    public static void restoreIfLost(GroupDirectory group, long self) throws IOException {
        if (group.exists() && !isThere(group) && group.isVoter(self)) {
            boolean unused = restore(group, self);
        }
    }

    /** Whether term and vote are there. A file that is damaged is as good as none. */
    public static boolean isThere(GroupDirectory group) throws IOException {
        try {
            return group.holdsTermAndVote();
        } catch (DamagedRaftMetaException e) {
            LOG.error("event=term-and-vote-damaged reason=\"{}\"", e.getMessage());
            return false;
        }
    }

    /**
     * Makes them anew out of what this member has promised, with a term above all in which it can have voted. The group must not be open.
     *
     * @return whether they are there now; false if it is not known what was promised, or the log does not keep it
     * @throws IOException if the disk fails
     */
    public static boolean restore(GroupDirectory group, long self) throws IOException {
        AckState promises = AckStateFile.read(group.path());
        if (promises == null) {
            return false;
        }
        Files.deleteIfExists(group.meta().path());
        String lost = lossOf(group);
        if (lost != null) {
            LOG.error("event=term-and-vote-not-restored directory={} reason=\"{}\"", group.path(), lost);
            return false;
        }
        group.raiseTermAfterHostStop(self);
        LOG.warn("event=term-and-vote-restored directory={} term={}", group.path(), group.term());
        return true;
    }

    /** One whose log cannot be read is lost; the others of its process are not. */
    private static @Nullable String lossOf(GroupDirectory group) {
        try {
            return LostTail.of(group);
        } catch (IOException e) {
            return "its log cannot be read: " + e.getMessage();
        }
    }
}
