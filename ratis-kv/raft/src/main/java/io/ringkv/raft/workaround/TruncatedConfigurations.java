package io.ringkv.raft.workaround;

import java.lang.reflect.Method;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;

/**
 * Keeps the invariant that a follower uses the last configuration in its log. Ratis adopts the configurations of a
 * request first and truncates the conflicting entries afterwards, which makes it forget every configuration from that
 * index on, including those that it has just adopted (Ratis: {@code RaftServerImpl#notifyTruncatedLogEntry}).
 */
public final class TruncatedConfigurations {
    private static final Method SET_CONFIGURATION =
            RatisInternals.method(RatisInternals.STATE.getType(), "setRaftConf", RaftConfiguration.class);

    private TruncatedConfigurations() {}

    /**
     * Adopts those of a request's configurations that are in the log but not in use. Call it after Ratis has the
     * request.
     */
    public static void restore(RaftServer.Division division, List<LogEntryProto> entries) {
        for (LogEntryProto entry : entries) {
            if (entry.hasConfigurationEntry()) {
                synchronized (division) {
                    if (division.getRaftConf().getLogEntryIndex() < entry.getIndex()
                            && division.getRaftLog().contains(TermIndex.valueOf(entry))) {
                        adopt(division, LogProtoUtils.toRaftConfiguration(entry));
                    }
                }
            }
        }
    }

    private static void adopt(RaftServer.Division division, RaftConfiguration configuration) {
        try {
            SET_CONFIGURATION.invoke(RatisInternals.STATE.get(division), configuration);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Ratis keeps its configurations differently", e);
        }
    }
}
