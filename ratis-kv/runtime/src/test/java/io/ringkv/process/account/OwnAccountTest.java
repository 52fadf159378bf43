package io.ringkv.process.account;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** {@code OtherAccountsIT} connects as another account. */
@EnabledOnOs(OS.LINUX)
final class OwnAccountTest {
    private final OwnAccount account = OwnAccount.ofProcess().orElseThrow();
    private final InetAddress loopback = InetAddress.getLoopbackAddress();

    /** Linux reports a closed socket as root's, so anybody could send a request and close at once. */
    @Test
    void aConnectionCountsOnlyWhileItsProcessHoldsIt() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            SocketAddress local = listener.getLocalSocketAddress();
            SocketAddress remote;
            try (Socket client = new Socket(loopback, listener.getLocalPort())) {
                remote = client.getLocalSocketAddress();
                assertThat(account.hasMade(local, remote)).isTrue();
                client.shutdownOutput();
                assertThat(account.hasMade(local, remote)).isTrue();
            }
            assertThat(account.hasMade(local, remote)).isFalse();
        }
    }

    @Test
    void aListenerOnTheSourcePortIsNotTakenForTheConnection() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            assertThat(account.hasMade(new InetSocketAddress(loopback, 1), listener.getLocalSocketAddress()))
                    .isFalse();
        }
    }
}
