package io.ringkv.support.archive;

import io.ringkv.common.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The highest numbers that an archive has given to its files, and its {@code --keep}. They stand in a hidden file,
 * which is not copied.
 *
 * <p>Invariant: an archive that has lost files never gives their numbers to new ones. A copy that still has the old
 * files would mix them up.
 */
record LastNumbers(int point, int segment, int base, long keepMillis) {
    private static final String FILE = ".last";
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,18})\n");

    /**
     * All are 0 if the file is absent or damaged, as in an archive of release 0.5 or one that was fetched from a copy.
     */
    static LastNumbers of(Archive archive) {
        Path file = archive.directory.resolve(FILE);
        try {
            Matcher text = TEXT.matcher(Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "");
            return text.matches()
                    ? new LastNumbers(
                            Integer.parseInt(text.group(1)),
                            Integer.parseInt(text.group(2)),
                            Integer.parseInt(text.group(3)),
                            Long.parseLong(text.group(4)))
                    : new LastNumbers(0, 0, 0, 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Call it after a file was committed, so that a crash leaves no hole in the numbers. */
    void store(Archive archive) {
        String text = point + " " + segment + " " + base + " " + keepMillis + "\n";
        try {
            PrivateFiles.replace(archive.directory.resolve(FILE), text.getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
