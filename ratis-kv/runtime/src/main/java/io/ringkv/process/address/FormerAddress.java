package io.ringkv.process.address;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.util.concurrent.TimeUnit;

/** Tells a process that has moved from a copy of its data directory, by asking who runs at its former address. */
public final class FormerAddress {
    /** For a process that accepts the connection; a host that is gone costs only the connect timeout. */
    private static final long TIMEOUT_MILLIS = 5_000;

    private FormerAddress() {}

    /**
     * Blocks until the address has answered or failed. To be called before this process opens a port or a Raft group.
     *
     * @param who the name of the process in messages, such as {@code Server s1}
     * @param id its server or manager id
     * @throws RingKvException {@code ADDRESS_CHANGED} if a process with this id runs there
     */
    public static void checkVacated(String clientAddress, String who, long id, EventLoops loops) {
        ManagedChannel channel = Channels.open(HostPort.parse(clientAddress), loops, loops.group());
        ProcessIdentity there;
        try {
            there = ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .identify(IdentifyRequest.getDefaultInstance());
        } catch (StatusRuntimeException nobodyAnswers) {
            return;
        } finally {
            channel.shutdownNow();
        }
        if (there.getServer().getServerId() == id || there.getManager().getManagerId() == id) {
            throw stillInUse(who, clientAddress);
        }
    }

    /** The refusal of a process whose id is in use at another address. */
    public static RingKvException stillInUse(String who, String clientAddress) {
        return RingKvException.builder(ErrorCode.ADDRESS_CHANGED)
                .sentence(who + " is already running at " + clientAddress)
                .reason("One of the two processes uses a copy of the other's data directory")
                .advice("To add a process, start it with an empty data directory. To move one, stop it first and then"
                        + " move its data directory")
                .build();
    }
}
