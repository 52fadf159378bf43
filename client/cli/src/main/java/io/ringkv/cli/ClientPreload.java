package io.ringkv.cli;

import io.ringkv.client.ClientOptions;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import java.security.SecureRandom;

/**
 * Initializes the libraries of the client on a second core, while Picocli parses the arguments. It opens no connection.
 * The command must not start before this thread has ended, because two threads that initialize the same classes can
 * deadlock.
 */
final class ClientPreload implements Runnable {
    private ClientPreload() {}

    /** Starts the thread, which is idle unless the launcher expects a command that uses a cluster. */
    static Thread start() {
        Thread thread = new Thread(Boolean.getBoolean("ringkv.preload") ? new ClientPreload() : null, "ringkv-preload");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Override
    public void run() {
        Main.shortenNameCache(); // before Netty looks up the loopback address
        ClientOptions options = ClientOptions.builder().build();
        long unused = new SecureRandom().nextLong();
        try (EventLoops loops = EventLoops.start(1, "ringkv-preload")) {
            Channels.open(options.endpoints().get(0), loops, loops.group()).shutdownNow();
        }
    }
}
