package io.ringkv.file;

import java.util.Set;

/** Recognizes what file systems, storage appliances and platforms put into a volume that counts as empty. */
public final class VolumeEntries {
    private static final Set<String> VISIBLE = Set.of(
            "lost+found",
            "aquota.user",
            "aquota.group",
            "aquota.project",
            "quota.user",
            "quota.group",
            "~snapshot",
            "#snapshot",
            "#recycle",
            "@eaDir",
            "$RECYCLE.BIN",
            "System Volume Information",
            "DATALOSS_WARNING_README.txt");

    private VolumeEntries() {}

    /**
     * Whether an entry at the top of a data directory is the platform's. That includes every hidden name, such as
     * {@code .snapshot}, {@code .zfs} and {@code ..data}, because RingKV creates none there.
     */
    public static boolean isOfPlatform(String name) {
        return name.startsWith(".") || VISIBLE.contains(name);
    }
}
