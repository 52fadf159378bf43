import io.ringkv.client.RingKvClient;

/** Creates a client and sends no request. */
public final class OnlyConnect {
    public static void main(String[] arguments) {
        RingKvClient.connect(arguments[0]).close();
    }
}
