package io.ringkv.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * One connection to a Redis port. The commands of concurrent callers form a pipeline. A broken connection ends the
 * benchmark.
 */
final class RedisTarget implements Target {
    private final InputStream in;
    private final OutputStream out;
    private final Queue<CompletableFuture<Boolean>> unanswered = new ConcurrentLinkedQueue<>();
    private boolean isBroken;

    private RedisTarget(Socket socket) throws IOException {
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream());
        out = new BufferedOutputStream(socket.getOutputStream());
    }

    static Target connect(InetSocketAddress server) throws IOException {
        RedisTarget target = new RedisTarget(new Socket(server.getAddress(), server.getPort()));
        Thread reader = new Thread(target::readReplies, "redis-replies");
        reader.setDaemon(true);
        reader.start();
        return target;
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        return send(Bytes.utf8("SET"), key, value);
    }

    @Override
    public CompletableFuture<?> get(Bytes key) {
        return send(Bytes.utf8("GET"), key).thenAccept(found -> Target.checkFound(key, found));
    }

    private synchronized CompletableFuture<Boolean> send(Bytes... words) {
        CompletableFuture<Boolean> reply = new CompletableFuture<>();
        unanswered.add(reply);
        try {
            if (isBroken) {
                throw new EOFException();
            }
            out.write(("*" + words.length).getBytes(US_ASCII));
            for (Bytes word : words) {
                byte[] bytes = word.toByteArray();
                out.write(("\r\n$" + bytes.length + "\r\n").getBytes(US_ASCII));
                out.write(bytes);
            }
            out.write("\r\n".getBytes(US_ASCII));
            out.flush();
        } catch (IOException e) {
            fail(e);
        }
        return reply;
    }

    private void readReplies() {
        try {
            while (true) {
                String line = readLine();
                boolean found = line.startsWith("$") && !line.equals("$-1");
                if (found) {
                    in.skipNBytes(Long.parseLong(line.substring(1)) + 2);
                }
                if (line.startsWith("-")) {
                    unanswered.remove().completeExceptionally(PeerCalls.failure(new IOException(line)));
                } else {
                    unanswered.remove().complete(found);
                }
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    private synchronized void fail(Exception cause) {
        isBroken = true;
        unanswered.forEach(reply -> reply.completeExceptionally(cause));
    }
}
