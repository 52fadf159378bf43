package io.ringkv.process.account;

import com.google.common.base.Suppliers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognizes the loopback connections of the account that runs this process, and those of root. Thread-safe. */
public final class OwnAccount {
    private static final Logger LOG = LoggerFactory.getLogger(OwnAccount.class);
    private static final int ROOT = 0;
    private static final Supplier<Optional<OwnAccount>> OF_PROCESS = Suppliers.memoize(OwnAccount::find);

    private final SocketOwners owners;
    private final int uid;

    private OwnAccount(SocketOwners owners, int uid) {
        this.owners = owners;
        this.uid = uid;
    }

    /** Empty if this system cannot tell who has made a connection. */
    public static Optional<OwnAccount> ofProcess() {
        return OF_PROCESS.get();
    }

    /** A connection to itself shows that the look-up works, and gives the user id. */
    private static Optional<OwnAccount> find() {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket(0, 1, loopback);
                Socket own = new Socket(loopback, listener.getLocalPort())) {
            SocketOwners owners = new SocketOwners();
            int uid = owners.ownerOf((InetSocketAddress) own.getLocalSocketAddress(), (InetSocketAddress)
                            own.getRemoteSocketAddress())
                    .orElseThrow(() -> new IOException("the kernel does not answer sock_diag"));
            return Optional.of(new OwnAccount(owners, uid));
        } catch (IOException e) {
            LOG.warn(
                    "event=accounts-unchecked reason=\"Every account of this machine has full access, because {}\""
                            + " advice=\"Run ringkv init, and pass --key\"",
                    e.getMessage());
            return Optional.empty();
        }
    }

    /** Whether an accepted connection is known to be from this account or root. A null address means it has ended. */
    public boolean hasMade(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
        OptionalInt owner = remote instanceof InetSocketAddress source && local instanceof InetSocketAddress destination
                ? owners.ownerOf(source, destination)
                : OptionalInt.empty();
        return owner.isPresent() && (owner.getAsInt() == uid || owner.getAsInt() == ROOT);
    }
}
