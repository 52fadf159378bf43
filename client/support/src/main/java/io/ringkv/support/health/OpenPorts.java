package io.ringkv.support.health;

import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.List;
import java.util.stream.Stream;

/** Says what authentication cannot close in a cluster without TLS. Pure. */
public final class OpenPorts {
    private static final int NAMED_MAX = 12;

    private OpenPorts() {}

    public static boolean acceptsPlaintextFromOthers(TlsStatus process) {
        return !process.getMode().equals("require") && process.getAudience() != TlsStatus.Audience.OWN_ACCOUNT;
    }

    /** Names the peer and Raft ports, in a sentence without its full stop. */
    public static String despiteAuthentication(ShardMap map) {
        List<String> ports = Stream.concat(
                        map.servers().stream().flatMap(server -> Stream.of(server.peerAddress(), server.raftAddress())),
                        map.managers().stream()
                                .flatMap(manager -> Stream.of(manager.peerAddress(), manager.raftAddress())))
                .map(address -> HostPort.parse(address).port())
                .distinct()
                .sorted()
                .map(String::valueOf)
                .toList();
        return "Without TLS, the peer and Raft ports (" + ListText.firstOf(ports, NAMED_MAX)
                + ") stay open: whoever reaches one can join the cluster and read all data. Passwords and tokens cross"
                + " the network in plaintext";
    }
}
