package io.ringkv.rpc.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LibcTest {
    @Test
    void recognizesMuslByItsLoader(@TempDir Path directory) throws IOException {
        Path maps = directory.resolve("maps");
        assertThat(Libc.isMusl(maps)).isFalse();
        assertThat(Libc.isMusl(Files.writeString(maps, "7f1-7f2 r-xp 0 8:1 5 /opt/musl-tools/libc.so.6\n")))
                .isFalse();
        assertThat(Libc.isMusl(Files.writeString(maps, "7f1-7f2 r-xp 0 8:1 5 /lib/ld-musl-aarch64.so.1\n")))
                .isTrue();
    }
}
