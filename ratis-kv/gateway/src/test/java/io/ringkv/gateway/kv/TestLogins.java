package io.ringkv.gateway.kv;

import io.ringkv.auth.AccessControl;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.Supplier;

/** Logins of a cluster that has no users. */
public final class TestLogins {
    private static final AccessControl NO_USERS = new AccessControl(
            Path.of("no-such-directory"), false, () -> {}, false, NanoClock.system(), InstantSource.system());

    private TestLogins() {}

    /** Its operations go to this client. */
    public static Login of(Supplier<RingKvClient> client) {
        return new Login(NO_USERS, caller -> client.get());
    }

    static Login of(Supplier<RingKvClient> client, WriteWindow window) {
        return new Login(NO_USERS, caller -> client.get(), (loop, key) -> window);
    }

    /** Its operations fail with this sentence. */
    public static Login failing(String sentence) {
        return of(() -> {
            throw new RingKvException(ErrorCode.STARTING, sentence);
        });
    }
}
