package io.ringkv.lab.command;

import io.ringkv.cli.command.TlsFlags;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.OperationType;
import io.ringkv.support.archive.FollowEvents;
import io.ringkv.support.archive.FollowOptions;
import io.ringkv.support.archive.Follower;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The process of {@code lab run --archive}: {@code backup follow} on the lab's clock, which notes when its cuts begin,
 * and can be sabotaged.
 */
public final class FollowMain implements FollowEvents {
    private FollowMain() {}

    /** Takes the endpoints, the sabotage, and what {@link io.ringkv.lab.archive.FollowProcess} adds. */
    public static void main(String[] arguments) throws IOException {
        Threads.daemon("lab-alive", FollowMain::endWithLab).start();
        Instant origin = Instant.parse(arguments[5]);
        InstantSource clock = () -> origin.plusNanos(System.nanoTime());
        ClientOptions.Builder options = ClientOptions.builder().endpoints(arguments[0]);
        new TlsFlags().resolve(System.getenv()).ifPresent(options::tls);
        try (RingKvClient client = RingKvClient.connect(options.build());
                PrintStream cuts = new PrintStream(new FileOutputStream(arguments[3], true))) {
            RingKvClient noting = ShardCalls.intercepted(
                    arguments[1].isEmpty()
                            ? client
                            : SabotageNames.of(arguments[1]).client(client),
                    (request, send) -> {
                        if (request.type() == OperationType.OPERATION_TYPE_HOLD) {
                            // One write, so that a kill leaves no half line.
                            cuts.writeBytes((clock.instant() + "\n").getBytes(StandardCharsets.US_ASCII));
                        }
                        return send.apply(request);
                    });
            FollowOptions settings =
                    new FollowOptions(Duration.parse(arguments[4]), Duration.ofDays(7), Duration.ofSeconds(60), false);
            new Follower(() -> Shards.of(noting), settings, new FollowMain())
                    .run(Path.of(arguments[2]), clock, new SecureRandom(), Progress.NONE);
        }
    }

    /** The lab writes nothing to this pipe, which closes however the lab ends. */
    private static void endWithLab() {
        try {
            System.in.readAllBytes();
        } catch (IOException e) {
            System.err.println(e);
        }
        Runtime.getRuntime().halt(1);
    }

    @Override
    public void point(int number, Instant time) {
        System.out.println("Point " + number + " at " + time);
    }

    @Override
    public void gap(String description) {
        System.out.println(description);
    }

    @Override
    public void failed(RingKvException failure) {
        System.out.println(Instant.now() + " " + failure.getMessage());
    }
}
