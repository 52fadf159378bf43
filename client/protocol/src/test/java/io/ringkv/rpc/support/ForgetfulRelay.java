package io.ringkv.rpc.support;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A TCP relay that can drop connections as a firewall does: they stay open, but no data passes. */
public final class ForgetfulRelay implements AutoCloseable {
    private static final int SLOW_BYTES = 16_384;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int target;
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    private volatile long pauseNanos;

    public ForgetfulRelay(int target) throws IOException {
        this(target, 0);
    }

    /** From now on so many bytes per second come back from the port, on each connection. */
    public void slowDown(long bytesPerSecond) {
        pauseNanos = TimeUnit.SECONDS.toNanos(SLOW_BYTES) / bytesPerSecond;
    }

    /**
     * Starts to listen.
     *
     * @param delayMillis how long each connection waits before anything passes
     */
    public ForgetfulRelay(int target, long delayMillis) throws IOException {
        this.target = target;
        run(() -> {
            while (true) {
                Socket from = listener.accept();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
                connections.add(new Connection(from));
            }
        });
    }

    public String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Blackholes all existing connections. New ones are still relayed. */
    public void forget() {
        connections.forEach(connection -> connection.isForgotten = true);
    }

    /** Blackholes the connection that has sent the most data. */
    public void forgetBusiest() {
        connections.stream()
                .max(Comparator.comparingLong(connection -> connection.sentBytes.get()))
                .ifPresent(connection -> connection.isForgotten = true);
    }

    /** Breaks all existing connections. */
    public void breakAll() throws IOException {
        for (Connection connection : connections) {
            connection.from.close();
            connection.to.close();
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        breakAll();
    }

    private interface Work {
        void run() throws IOException;
    }

    /** Until the sockets are closed. */
    private static void run(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException e) {
                // A socket was closed.
                return;
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private final class Connection {
        private final Socket from;
        private final Socket to;
        private volatile boolean isForgotten;
        private final AtomicLong sentBytes = new AtomicLong();

        Connection(Socket from) throws IOException {
            this.from = from;
            this.to = new Socket(InetAddress.getLoopbackAddress(), target);
            run(() -> pass(from, to));
            run(() -> pass(to, from));
        }

        @SuppressWarnings("ReferenceEquality")
        private void pass(Socket source, Socket sink) throws IOException {
            InputStream in = source.getInputStream();
            OutputStream out = sink.getOutputStream();
            byte[] buffer = new byte[65_536];
            while (true) {
                boolean isSlow = source == to && pauseNanos > 0;
                int read = in.read(buffer, 0, isSlow ? SLOW_BYTES : buffer.length);
                if (read < 0) {
                    break;
                }
                LockSupport.parkNanos(isSlow ? pauseNanos * read / SLOW_BYTES : 0);
                if (!isForgotten) {
                    out.write(buffer, 0, read);
                }
                if (source == from) {
                    sentBytes.addAndGet(read);
                }
            }
            if (!isForgotten) {
                sink.close();
            }
        }
    }
}
