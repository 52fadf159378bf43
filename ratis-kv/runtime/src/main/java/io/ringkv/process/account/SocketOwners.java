package io.ringkv.process.account;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.OptionalInt;

/**
 * Asks Linux who owns a TCP socket, through {@code sock_diag(7)}. That is one look-up in a hash table, however many
 * connections there are. It keeps one netlink socket for the life of the JVM. Thread-safe.
 */
final class SocketOwners {
    private static final int AF_INET = 2;
    private static final int AF_INET6 = 10;
    private static final int AF_NETLINK = 16;
    private static final int SOCK_DGRAM_CLOEXEC = 0x80002;
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int IPPROTO_TCP = 6;
    private static final int MSG_DONTWAIT = 0x40;
    private static final short SOCK_DIAG_BY_FAMILY = 20;
    private static final short NLM_F_REQUEST = 1;

    // Offsets in a request: nlmsghdr, then inet_diag_req_v2.
    private static final int TYPE = 4;
    private static final int FLAGS = 6;
    private static final int FAMILY = 16;
    private static final int PROTOCOL = 17;
    private static final int STATES = 20;
    private static final int SOURCE_PORT = 24;
    private static final int DESTINATION_PORT = 26;
    private static final int SOURCE = 28;
    private static final int DESTINATION = 44;
    private static final int COOKIE = 64;
    private static final int REQUEST_BYTES = 72;

    // Offsets in a reply: nlmsghdr, then inet_diag_msg.
    private static final int FOUND_DESTINATION_PORT = 22;
    private static final int UID = 80;
    private static final int INODE = 84;
    private static final int REPLY_BYTES = 88;

    private final MethodHandle send;
    private final MethodHandle receive;
    private final int netlink;
    private final MemorySegment buffer = Arena.global().allocate(REPLY_BYTES, Long.BYTES);

    /** @throws IOException if this system cannot tell */
    SocketOwners() throws IOException {
        if (!System.getProperty("os.name").equals("Linux")) {
            throw new IOException("the system is not Linux");
        }
        FunctionDescriptor transfer = FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
        try {
            send = function("send", transfer);
            receive = function("recv", transfer);
            netlink = (int) function("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT))
                    .invokeExact(AF_NETLINK, SOCK_DGRAM_CLOEXEC, NETLINK_SOCK_DIAG);
        } catch (Throwable e) {
            throw new IOException("the JVM cannot call the C library: " + e, e);
        }
        if (netlink < 0) {
            throw new IOException("the process may not open a netlink socket");
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle function(String name, FunctionDescriptor type) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
    }

    /**
     * The user id of the socket that is connected from one address to another; empty if no process holds such a one.
     */
    synchronized OptionalInt ownerOf(InetSocketAddress source, InetSocketAddress destination) {
        ByteBuffer message = buffer.fill((byte) 0).asByteBuffer().order(ByteOrder.nativeOrder());
        ByteBuffer inNetworkOrder = buffer.asByteBuffer();
        message.putInt(0, REQUEST_BYTES)
                .putShort(TYPE, SOCK_DIAG_BY_FAMILY)
                .putShort(FLAGS, NLM_F_REQUEST)
                .put(FAMILY, (byte) (source.getAddress() instanceof Inet4Address ? AF_INET : AF_INET6))
                .put(PROTOCOL, (byte) IPPROTO_TCP)
                .putInt(STATES, -1)
                .putLong(COOKIE, -1);
        inNetworkOrder
                .putShort(SOURCE_PORT, (short) source.getPort())
                .putShort(DESTINATION_PORT, (short) destination.getPort())
                .put(SOURCE, source.getAddress().getAddress())
                .put(DESTINATION, destination.getAddress().getAddress());
        // The kernel has queued its reply when send returns.
        boolean isFound = transfer(send, REQUEST_BYTES)
                && transfer(receive, REPLY_BYTES)
                && message.getShort(TYPE) == SOCK_DIAG_BY_FAMILY;
        // Without such a connection, Linux answers with a listener on the source port.
        // A socket that its process has closed has no inode, and is reported as root's.
        return isFound
                        && inNetworkOrder.getShort(FOUND_DESTINATION_PORT) == (short) destination.getPort()
                        && message.getInt(INODE) != 0
                ? OptionalInt.of(message.getInt(UID))
                : OptionalInt.empty();
    }

    private boolean transfer(MethodHandle function, long bytes) {
        try {
            return (long) function.invokeExact(netlink, buffer, bytes, MSG_DONTWAIT) == bytes;
        } catch (Throwable e) {
            throw new IllegalStateException("a call of the C library throws nothing", e);
        }
    }
}
