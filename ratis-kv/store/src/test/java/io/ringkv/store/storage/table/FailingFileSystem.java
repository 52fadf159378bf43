package io.ringkv.store.storage.table;

import com.google.common.collect.Iterators;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The real file system, except that one operation fails: opening a file or directory to read, write or fsync it,
 * listing, linking, renaming, deleting, or opening, scanning, creating or finishing a table. It has only the operations
 * that a store uses.
 */
public final class FailingFileSystem extends FileSystemProvider {
    private final FileSystemProvider real = FileSystems.getDefault().provider();
    private final FileSystem system = new Root();

    /** The number of operations before the one that fails; negative once it has. */
    public int operationsLeft = Integer.MAX_VALUE;

    /** The message of the operating system. */
    public String error = "Input/output error";

    /** Whether the next listing fails after it has opened its directory. */
    public boolean breaksNextListing;

    private void count() throws IOException {
        if (operationsLeft-- == 0) {
            throw new FileSystemException("file", null, error);
        }
    }

    public Path wrap(Path path) {
        return (Path) Proxy.newProxyInstance(
                Path.class.getClassLoader(), new Class<?>[] {Path.class}, (proxy, method, args) -> {
                    if (method.getName().equals("getFileSystem")) {
                        return system;
                    }
                    Object result = method.invoke(
                            path,
                            args == null
                                    ? null
                                    : Arrays.stream(args)
                                            .map(each -> each instanceof Path other ? unwrap(other) : each)
                                            .toArray());
                    return result instanceof Path other ? wrap(other) : result;
                });
    }

    private static Path unwrap(Path path) {
        return Path.of(path.toString());
    }

    /** Lets these stores, which need real paths, fail too. */
    public StoreProvider wrap(StoreProvider stores) {
        return new StoreProvider() {
            @Override
            public ShardStore open(Path file) throws IOException {
                count();
                ShardStore store = stores.open(unwrap(file));
                return (ShardStore) Proxy.newProxyInstance(
                        ShardStore.class.getClassLoader(), new Class<?>[] {ShardStore.class}, (proxy, method, args) -> {
                            try {
                                if (List.of("cursor", "summary").contains(method.getName())) {
                                    count();
                                }
                                return method.invoke(store, args);
                            } catch (IOException e) {
                                throw new StoreException(file + " cannot be read", e);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
            }

            @Override
            public Loader load(Path file, TableFormat format) throws IOException {
                count();
                Loader loader = stores.load(unwrap(file), format);
                return (Loader) Proxy.newProxyInstance(
                        Loader.class.getClassLoader(), new Class<?>[] {Loader.class}, (proxy, method, args) -> {
                            if (method.getName().equals("finish")) {
                                count();
                            }
                            try {
                                return method.invoke(loader, args);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
            }
        };
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        count();
        return real.newFileChannel(unwrap(path), options, attributes);
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public void delete(Path path) throws IOException {
        count();
        real.delete(unwrap(path));
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
        count();
        real.move(unwrap(from), unwrap(to), options);
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        real.checkAccess(unwrap(path), modes);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        return real.readAttributes(unwrap(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public String getScheme() {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
        throw new UnsupportedOperationException();
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        count();
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = real.newDirectoryStream(unwrap(directory), filter)) {
            files.forEach(file -> found.add(wrap(file)));
        }
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                boolean breaks = breaksNextListing;
                breaksNextListing = false;
                return Iterators.transform(found.iterator(), file -> {
                    if (breaks) {
                        throw new DirectoryIteratorException(new FileSystemException("file", null, error));
                    }
                    return file;
                });
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void createLink(Path link, Path existing) throws IOException {
        count();
        real.createLink(unwrap(link), unwrap(existing));
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
        count();
        real.createDirectory(unwrap(directory), attributes);
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isSameFile(Path path, Path other) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isHidden(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileStore getFileStore(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    private final class Root extends FileSystem {
        @Override
        public FileSystemProvider provider() {
            return FailingFileSystem.this;
        }

        @Override
        public void close() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isOpen() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isReadOnly() {
            throw new UnsupportedOperationException();
        }

        @Override
        public String getSeparator() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Iterable<Path> getRootDirectories() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Iterable<FileStore> getFileStores() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Set<String> supportedFileAttributeViews() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Path getPath(String first, String... more) {
            throw new UnsupportedOperationException();
        }

        @Override
        public PathMatcher getPathMatcher(String pattern) {
            return FileSystems.getDefault().getPathMatcher(pattern);
        }

        @Override
        public UserPrincipalLookupService getUserPrincipalLookupService() {
            throw new UnsupportedOperationException();
        }

        @Override
        public WatchService newWatchService() {
            throw new UnsupportedOperationException();
        }
    }
}
