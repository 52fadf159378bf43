package io.ringkv.rpc.tls;

import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last valid content of CA files, certificates and their keys. They are accepted or rejected together, so they may
 * be replaced one after the other. Thread-safe.
 *
 * @param <T> what is made of the content
 */
public final class TlsFiles<T> {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

    private final List<Path> paths;
    private final Function<Function<Path, PemFile>, T> prepare;
    private List<PemFile> loaded;
    private volatile T current;
    private volatile String problem = "";

    /**
     * Reads the files.
     *
     * @param certificate null, like the key, for a client without a certificate
     * @param prepare rejects content by throwing a {@link RingKvException}
     * @throws RingKvException {@code TLS_FILE_INVALID}
     */
    public TlsFiles(Path ca, @Nullable Path certificate, @Nullable Path key, Function<TlsMaterial, T> prepare) {
        this(
                Stream.of(ca, certificate, key).filter(Objects::nonNull).toList(),
                files -> prepare.apply(new TlsMaterial(
                        certificate == null || key == null
                                ? null
                                : OwnCertificate.of(certificate, files.apply(certificate), files.apply(key)),
                        TlsMaterial.trusting(files.apply(ca).certificates()))));
    }

    /** Reads any set of files. {@code prepare} looks up their content by path. */
    public TlsFiles(List<Path> paths, Function<Function<Path, PemFile>, T> prepare) {
        this.paths = paths.stream().distinct().toList();
        this.prepare = prepare;
        this.loaded = read(this.paths);
        this.current = parse(loaded);
    }

    private static List<PemFile> read(List<Path> paths) {
        return paths.stream().map(PemFile::read).toList();
    }

    private T parse(List<PemFile> files) {
        return prepare.apply(path -> files.get(paths.indexOf(path)));
    }

    /** Reads the files again, and uses them if they have changed and are valid. */
    public synchronized void reload() {
        try {
            List<PemFile> files = read(paths);
            if (!files.equals(loaded)) {
                current = parse(files);
                loaded = files;
                LOG.info("event=tls-reloaded files={}", paths);
            }
            problem = "";
        } catch (RingKvException e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(problem)) {
                LOG.warn("event=tls-reload-rejected reason=\"{}\"", reason);
            }
            problem = reason;
        }
    }

    /**
     * Prepares the last valid content again, whatever has become of the files.
     *
     * @throws RingKvException if that content is no longer valid
     */
    public synchronized void prepareAgain() {
        current = parse(loaded);
    }

    /** What was made of the last valid content. */
    public T current() {
        return current;
    }

    /** Why the last reload rejected the files; empty if it did not. */
    public String problem() {
        return problem;
    }
}
