package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.Rotation;
import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The directory of fixtures of one release. */
record Release(Path directory) {
    private static final int COMMIT_MISSING = 3;

    /** For {@code @MethodSource}. */
    static final String ALL = "io.ringkv.testing.compat.Release#all";

    /** For {@code @MethodSource}: the releases with gateways, metrics and backups. */
    static final String AFTER_FIRST = "io.ringkv.testing.compat.Release#afterFirst";

    static List<Release> afterFirst() throws IOException {
        return all().stream().filter(release -> !release.equals(first())).toList();
    }

    /** The previous release, from which a rolling upgrade comes. */
    static Release latest() throws IOException {
        return all().getLast();
    }

    /** From the lowest feature level to the highest. */
    static List<Release> all() throws IOException {
        Map<Release, Integer> levels = new LinkedHashMap<>();
        for (Release release : in("compat")) {
            levels.put(release, release.level());
        }
        return levels.keySet().stream()
                .sorted(Comparator.comparing(levels::get))
                .toList();
    }

    /** The given ones; in a rotation, the latest release, the newer formats, and one other in turn. */
    static List<Release> inTurn(List<Release> releases) throws IOException {
        Release latest = latest();
        List<Release> older = new ArrayList<>();
        for (Release release : releases) {
            if (release.level() <= latest.level() && !release.equals(latest)) {
                older.add(release);
            }
        }
        List<Release> chosen = Rotation.share(older, 1);
        return releases.stream()
                .filter(release -> chosen.contains(release) || !older.contains(release))
                .toList();
    }

    /** The first commits of format versions that are not a release's. They have only killed clusters. */
    static List<Release> formatVersions() throws IOException {
        return in("formats");
    }

    private static List<Release> in(String resource) throws IOException {
        Path parent = SourceTree.path("tests/integration/src/test/resources").resolve(resource);
        try (Stream<Path> directories = Files.list(parent)) {
            return directories
                    .filter(Files::isDirectory)
                    .sorted()
                    .map(Release::new)
                    .toList();
        }
    }

    List<String> lines(String file) throws IOException {
        List<String> lines = Files.readAllLines(directory.resolve(file));
        assertThat(lines).as("%s of release %s", file, this).isNotEmpty();
        return lines;
    }

    /** The highest feature level of the release, which its stored data has. */
    int level() throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(directory.resolve("killed.zip"))) {
            return Integer.parseInt(
                    Files.readString(zip.getPath("s2/identity")).replaceFirst("(?s).*format: (\\d+).*", "$1"));
        }
    }

    /** Whether it has the data sets {@code nodes} and {@code nodes-backup}, as every commit from release 0.3 on has. */
    boolean hasNodes() {
        return Files.exists(directory.resolve("nodes.zip"));
    }

    /**
     * Whether its nodes have {@link TenantData} and their backup builds on {@code nodes-base}, as from release 0.4 on.
     */
    boolean hasTenant() {
        return Files.exists(directory.resolve("nodes-tenant.txt"));
    }

    /** Whether it has the data sets {@code recovery} and {@code archive}, as every commit from release 0.5 on has. */
    boolean hasArchive() {
        return Files.exists(directory.resolve("archive.zip"));
    }

    /** Whether it has the data set {@code mirrors}, as every commit from release 0.6 on has. */
    boolean hasMirrors() {
        return Files.exists(directory.resolve("mirrors.zip"));
    }

    /** Whether its data set {@code mirrors} has {@link ShopData} and a mirror of it, as from release 0.6 on. */
    boolean hasShop() {
        return Files.exists(directory.resolve("mirrors-access.txt"));
    }

    /** Whether it has a feed, and an earlier owner of that tenant's name, as from release 0.7 on. */
    boolean hasFeedAndFormerShop() {
        return Files.exists(directory.resolve("mirrors-former-owner.txt"));
    }

    /** The only release with the data set {@code lagging}: its nodes run at level 3, and n3 lacks the last writes. */
    static Release withLaggingNode() {
        return new Release(SourceTree.path("tests/integration/src/test/resources/compat/ecaa0fb"));
    }

    /** Unpacks a data set, such as {@code killed} or {@code backup}. */
    void unzip(String set, Path target, boolean withStores) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(directory.resolve(set + ".zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (!withStores && entry.getName().contains("/store/")) {
                    continue;
                }
                if (entry.isDirectory()) {
                    Files.createDirectories(target.resolve(entry.getName()));
                } else {
                    Files.copy(zip, target.resolve(entry.getName()));
                }
            }
        }
    }

    /** The first release, the only one whose data is at feature level 1. */
    static Release first() {
        return new Release(SourceTree.path("tests/integration/src/test/resources/compat/5765dad"));
    }

    /** Builds it from the repository's history, unless {@code -Dringkv.release.COMMIT} names a distribution. */
    Path distribution(Path root) throws IOException, InterruptedException {
        String given = System.getProperty("ringkv.release." + this);
        if (given != null) {
            return Path.of(given);
        }
        Path out = root.resolve("release.out");
        Path err = root.resolve("release.err");
        Process build = new ProcessBuilder(
                        SourceTree.path("scripts/compat/build-release").toString(), toString())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        int exitCode = build.waitFor();
        Prerequisites.require(exitCode != COMMIT_MISSING, Commands.read(err));
        assertThat(exitCode).as(Commands.read(err)).isZero();
        return Path.of(Commands.read(out).strip());
    }

    /** Fails with the lines of a baseline that this build no longer has. Additions are compatible. */
    void assertStillPresent(String file, Collection<String> current) throws IOException {
        assertThat(lines(file).stream().filter(line -> !current.contains(line)))
                .as("in %s of release %s, but missing from this build", file, this)
                .isEmpty();
    }

    @Override
    public String toString() {
        return String.valueOf(directory.getFileName());
    }
}
