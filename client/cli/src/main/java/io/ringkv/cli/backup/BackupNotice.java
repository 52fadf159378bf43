package io.ringkv.cli.backup;

import io.ringkv.cli.status.MemberChannels;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.MaintenanceGrpc;
import io.ringkv.rpc.ReportBackupReply;
import io.ringkv.rpc.ReportBackupRequest;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Tells some servers that a backup is complete, so that the console can show its age. */
final class BackupNotice {
    private static final int SERVERS_MAX = 5;
    private static final long TIMEOUT_MILLIS = 2_000;

    private BackupNotice() {}

    /** Ignores a server that fails, because the backup is valid without it. */
    static void send(EventLoops loops, List<HostPort> endpoints, ShardMap map, Duration age) {
        try (ChannelCache channels = MemberChannels.open(loops, SERVERS_MAX, endpoints)) {
            CompletableFuture.allOf(map.servers().stream()
                            .filter(server -> server.state() == ServerState.ACTIVE)
                            .limit(SERVERS_MAX)
                            .map(server -> send(channels, server, age))
                            .toArray(CompletableFuture<?>[]::new))
                    .handle((sent, failure) -> true)
                    .join();
        }
    }

    private static CompletableFuture<ReportBackupReply> send(ChannelCache channels, ServerRecord server, Duration age) {
        MaintenanceGrpc.MaintenanceStub stub = MaintenanceGrpc.newStub(
                        channels.to(HostPort.parse(server.clientAddress())))
                .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        return Unary.call(
                stub::reportBackup,
                ReportBackupRequest.newBuilder()
                        .setServerId(server.id().value())
                        .setAgeSeconds((int) Math.max(0, age.toSeconds()))
                        .build());
    }
}
