package io.ringkv.client.wiring;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Consistency;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the libraries that an application's build has chosen. An older protobuf or Netty, and some mixtures of
 * releases of gRPC or Netty, fail deep inside these libraries, with errors that do not name the cause.
 */
public final class LibraryVersions {

    private static final Logger log = LoggerFactory.getLogger(LibraryVersions.class);

    /** One class of each jar. */
    private static final List<String> GRPC =
            List.of("io.grpc.Channel", "io.grpc.internal.Stream", "io.grpc.netty.NegotiationType");

    private static final List<String> NETTY = List.of(
            "io.netty.util.ReferenceCounted", "io.netty.channel.ChannelId", "io.netty.handler.codec.http2.Http2Error");

    /** The first release of gRPC whose transport needs {@link #CUMULATOR}, which an older Netty lacks. */
    private static final Runtime.Version GRPC_WITH_CUMULATOR = Runtime.Version.parse("1.86");

    private static final String CUMULATOR = "io.netty.handler.codec.AdaptiveCumulator";

    private static final AtomicBoolean CHECKED = new AtomicBoolean();

    private LibraryVersions() {}

    /**
     * Warns of a mixture, at most once per process and library. Call it before any generated class is initialized.
     *
     * @throws RingKvException {@code UNSUPPORTED_LIBRARY} if protobuf or Netty is too old
     */
    public static void check() {
        if (!CHECKED.getAndSet(true)) {
            warnIfMixed("gRPC", GRPC, "io.grpc:grpc-bom");
            warnIfMixed("Netty", NETTY, "io.netty:netty-bom");
        }
        try {
            // Generated code checks protobuf's version when it is initialized.
            Consistency[] unused = Consistency.values();
        } catch (LinkageError e) {
            throw tooOld("protobuf-java").cause(e).build();
        }
        if (find(CUMULATOR).isEmpty() && needsCumulator()) {
            throw tooOld("Netty").build();
        }
    }

    private static boolean needsCumulator() {
        return releaseOf(GRPC.getLast())
                .filter(release -> release.matches("1\\.[1-9]\\d*"))
                .filter(release -> Runtime.Version.parse(release).compareTo(GRPC_WITH_CUMULATOR) >= 0)
                .isPresent();
    }

    private static RingKvException.Builder tooOld(String library) {
        return RingKvException.builder(ErrorCode.UNSUPPORTED_LIBRARY)
                .sentence("The application's " + library + " is older than the one that ringkv-client needs")
                .advice("Depend on ringkv-client-shaded instead, or upgrade " + library);
    }

    private static void warnIfMixed(String library, List<String> classes, String bom) {
        Set<String> releases = new TreeSet<>();
        classes.forEach(name -> releaseOf(name).ifPresent(releases::add));
        if (releases.size() > 1) {
            log.warn(
                    "event=mixed-library-versions library={} versions={} advice=\"Import {} into the application's"
                            + " build, or depend on ringkv-client-shaded instead of ringkv-client.\"",
                    library,
                    String.join(",", releases),
                    bom);
        }
    }

    /** The major and minor version in the manifest of the class's jar; empty if it has none. */
    private static Optional<String> releaseOf(String className) {
        return find(className)
                .map(type -> type.getPackage().getImplementationVersion())
                .map(version -> version.replaceFirst("^(\\d+\\.\\d+).*", "$1"));
    }

    private static Optional<Class<?>> find(String className) {
        try {
            return Optional.of(Class.forName(className, false, LibraryVersions.class.getClassLoader()));
        } catch (ClassNotFoundException e) {
            return Optional.empty();
        }
    }
}
