package io.ringkv.client.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class IdleKeyspacesTest {
    private final IdleKeyspaces idle = new IdleKeyspaces(TokenRange.fullCircle());

    private boolean accept(String page) throws TextFormat.ParseException {
        return idle.accept(Reply.newBuilder()
                .setBody(TextFormat.parse(page, KeyspacePage.class).toByteString())
                .build());
    }

    @Test
    void aRequestIgnoresOnlyKeyspacesForWhichNobodyWaits() throws Exception {
        accept(
                "keyspaces { name: 'quiet' state: OPEN revision: 1 } keyspaces { name: 'busy' state: OPEN revision: 1 }");
        CompletableFuture<Void> quiet = idle.await("quiet", 2);
        accept(
                "only_changed: true keyspaces { name: 'quiet' state: OPEN revision: 2 } keyspaces { name: 'busy' state: OPEN revision: 2 }");

        assertThat(idle.requestIgnoringBusy().getIgnoredList()).containsExactly("busy");
        assertThat(idle.await("busy", 2)).as("it has to poll for itself").isDone();

        accept("only_changed: true");
        assertThat(List.of(quiet, idle.await("busy", 2))).noneMatch(CompletableFuture::isDone);
        assertThat(idle.requestIgnoringBusy().getIgnoredList()).isEmpty();
    }

    @Test
    void aWaiterWakesOnlyWhenItsOwnKeyspaceHasChangedOrIsGone() throws Exception {
        CompletableFuture<Void> changed = idle.await("a", 5);
        CompletableFuture<Void> deleted = idle.await("b", 5);
        CompletableFuture<Void> missing = idle.await("c", 5);

        accept(
                "through: 70 keyspaces { name: 'a' state: OPEN revision: 4 } keyspaces { name: 'b' state: OPEN revision: 5 }");
        assertThat(missing).isDone();
        assertThat(idle.request(true).getSince()).isEqualTo(70);
        assertThat(
                        accept(
                                "only_changed: true keyspaces { name: 'a' state: OPEN revision: 5 } keyspaces { name: 'd' state: OPEN revision: 9 }"))
                .isFalse();
        assertThat(List.of(changed, deleted)).noneMatch(CompletableFuture::isDone);

        accept(
                "only_changed: true keyspaces { name: 'a' state: OPEN revision: 6 } keyspaces { name: 'b' state: DELETED revision: 5 }");
        assertThat(List.of(changed, deleted)).allMatch(CompletableFuture::isDone);
        assertThat(idle.await("d", 8))
                .as("a change that was listed before the wait")
                .isDone();
        assertThat(idle.isEmpty()).isTrue();

        CompletableFuture<Void> wentBack = idle.await("d", 9);
        accept("only_changed: true keyspaces { name: 'd' state: OPEN revision: 3 }");
        assertThat(wentBack).isDone();
    }
}
