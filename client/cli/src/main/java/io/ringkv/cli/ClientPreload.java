package io.ringkv.cli;

import io.ringkv.client.ClientOptions;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.ServerFrame;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.Security;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Prepares the libraries of the client on a second core. While Picocli parses the arguments, it initializes them; the
 * command must wait for that, because two threads that initialize the same classes can deadlock. While the command
 * runs, it only loads classes, which is safe. It opens no connection.
 */
final class ClientPreload implements Runnable {
    private final CountDownLatch initialized = new CountDownLatch(1);

    private ClientPreload() {}

    /** Starts a thread if the launcher expects a command that uses a cluster. */
    static ClientPreload start() {
        ClientPreload preload = new ClientPreload();
        if (Boolean.getBoolean("ringkv.preload")) {
            Thread thread = new Thread(preload, "ringkv-preload");
            thread.setDaemon(true);
            thread.start();
        } else {
            preload.initialized.countDown();
        }
        return preload;
    }

    /** Does the main thread's share, which has no library in common with the other thread's, and waits for that. */
    void finish() throws InterruptedException {
        if (initialized.getCount() > 0) {
            long unused = new SecureRandom().nextLong();
            List<Object> unusedMessages = List.of(
                    GetShardMapReply.newBuilder().getShardMapBuilder().build(),
                    ClientFrame.getDefaultInstance(),
                    ServerFrame.getDefaultInstance());
        }
        initialized.await();
    }

    @Override
    public void run() {
        try {
            shortenNameCache(); // before Netty looks up the loopback address
            ClientOptions options = ClientOptions.builder().build();
            try (EventLoops loops = EventLoops.start(1, "ringkv-preload")) {
                Channels.open(options.endpoints().get(0), loops, loops.group()).shutdownNow();
            }
        } finally {
            initialized.countDown();
        }
        String list = System.getProperty("ringkv.preload.classes");
        if (list != null) {
            load(Path.of(list));
        }
    }

    /**
     * Loads the classes of a list that the launcher made with the class data archive, in the order of their first use.
     */
    private static void load(Path list) {
        List<String> names;
        try {
            names = Files.readAllLines(list);
        } catch (IOException e) {
            return; // the cache may be deleted at any time
        }
        for (String name : names) {
            try {
                Class.forName(name, false, ClientPreload.class.getClassLoader());
            } catch (ClassNotFoundException | LinkageError ignored) {
                // If the command needs the class, it reports the error.
            }
        }
    }

    /**
     * In Docker or Kubernetes a name comes and goes with its process, and the JVM would remember a result for 30 s and
     * a failure for 10 s. It reads these properties before its first lookup.
     */
    static void shortenNameCache() {
        Security.setProperty("networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "5"));
        Security.setProperty(
                "networkaddress.cache.negative.ttl", System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
    }
}
