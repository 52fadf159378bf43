import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;

/** Uses each part of the protocol. Arguments: endpoints and a prefix for the keys. */
public final class Application {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    public static void main(String[] arguments) throws Exception {
        String prefix = arguments[1];
        WriteOptions write = WriteOptions.defaults().withTimeout(TIMEOUT);
        ReadOptions read = ReadOptions.defaults().withTimeout(TIMEOUT);
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(arguments[0])) {
            client.put(prefix + "a", "old", write);
            client.batch(
                    Batch.builder()
                            .compareAndSet(prefix + "a", Expectation.value("old"), "new")
                            .increment(prefix + "b", 7)
                            .build(),
                    write);
            System.out.println("got " + client.get(prefix + "a", read).value().orElseThrow());
            for (KeyValue entry : client.scan(ScanRequest.prefix(prefix).withTimeout(TIMEOUT))) {
                System.out.println("scanned " + entry.value());
            }
            ClusterStatus status = client.status(read);
            // Printing a message needs its descriptor, which parsing does not.
            System.out.println("status " + ClusterStatus.parseFrom(status.toByteArray()).toString().contains("s1"));
        }
    }
}
