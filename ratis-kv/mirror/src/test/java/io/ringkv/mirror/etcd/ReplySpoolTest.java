package io.ringkv.mirror.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.WatchResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ReplySpoolTest {
    private static WatchResponse reply(int number) {
        return WatchResponse.newBuilder()
                .setWatchId(number)
                .setCancelReason("x".repeat(100))
                .build();
    }

    @Test
    void keepsTheOrderWhileRepliesMoveBetweenMemoryAndFile() throws IOException {
        try (ReplySpool spool = new ReplySpool(300, 1 << 20)) {
            int added = 0;
            int polled = 0;
            for (int backlog : new int[] {8, 0, 1, 5, 9, 2, 0}) {
                for (int i = 0; i < 10; i++) {
                    assertThat(spool.add(reply(added++))).isTrue();
                }
                while (added - polled > backlog) {
                    assertThat(spool.poll()).isEqualTo(reply(polled++));
                }
            }
            assertThat(spool.poll()).isNull();
            assertThat(spool.isExhausted()).isFalse();
        }
    }

    @Test
    void takesNothingAfterAReplyForWhichItHadNoRoom() throws IOException {
        try (ReplySpool spool = new ReplySpool(1, 1)) {
            assertThat(spool.add(reply(1))).isTrue();
            assertThat(spool.add(reply(2))).isTrue();
            assertThat(spool.add(reply(3))).isFalse();

            assertThat(spool.poll()).isEqualTo(reply(1));
            assertThat(spool.isExhausted()).isFalse();
            assertThat(spool.poll()).isEqualTo(reply(2));
            assertThat(spool.add(reply(4))).isFalse();
            assertThat(spool.poll()).isNull();
            assertThat(spool.isExhausted()).isTrue();
        }
    }
}
