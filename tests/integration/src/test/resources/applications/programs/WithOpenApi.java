import java.io.File;
import java.nio.file.Files;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.DefaultApi;

/** Uses the generated client. Arguments: an HTTP address, and a key. */
public class WithOpenApi {
    public static void main(String[] arguments) throws Exception {
        DefaultApi api = new DefaultApi(new ApiClient().setBasePath("http://" + arguments[0]));
        String key = arguments[1];
        File value = Files.writeString(Files.createTempFile("value", ""), "1").toFile();
        api.put(key, "1h", null, null, null, null, value);
        System.out.println("expires " + (api.ttl(key).getRemainingMillis() > 3_000_000));
        System.out.println("counted " + api.increment(key, 3_000_000_000L, null, null).getValue().getLong());
    }
}
