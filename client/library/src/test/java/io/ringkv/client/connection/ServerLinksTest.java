package io.ringkv.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.fake.ManualLoop;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ServerLinksTest {
    private static final ServerId SERVER = new ServerId(1);

    @Test
    void takesAServerForUnreachableOnlyAfterThreeFailedConnections() {
        ManualLoop loop = new ManualLoop(0);
        ServerLinks links = new ServerLinks(
                loop,
                address -> {
                    throw new RingKvException(ErrorCode.CONNECTION_LOST, "Connection refused");
                },
                StreamSettings.of(new ClientId(1, 2), "test"),
                new ConnectionMetrics(new SimpleMeterRegistry()),
                (server, ringEpoch) -> {});
        ServerRecord record = new ServerRecord(SERVER, "s1", "h:1", "h:2", "h:3", "", "", ServerState.ACTIVE);
        links.learn(new ShardMap(new ClusterId(new UUID(2, 2)), 1, 3, List.of(), List.of(record), List.of()));

        List<Boolean> unreachable = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            links.send(SERVER, new IgnoredAttempt());
            assertThat(links.isUsable(SERVER)).isFalse();
            unreachable.add(links.isUnreachable(SERVER));
            loop.runFor(TimeUnit.SECONDS.toNanos(1));
        }

        assertThat(unreachable).containsExactly(false, false, true, true);
        assertThat(links.isUnreachable(SERVER)).as("after the backoff").isFalse();
    }

    private static final class IgnoredAttempt extends Attempt {
        @Override
        protected boolean isWanted() {
            return true;
        }

        @Override
        protected int bodyBytes() {
            return 0;
        }

        @Override
        protected boolean isBulk() {
            return false;
        }

        @Override
        protected Request toRequest(long id, long nowNanos) {
            return Request.getDefaultInstance();
        }

        @Override
        protected void answered(Reply reply) {}

        @Override
        protected void lost(boolean sent, String reason) {}
    }
}
