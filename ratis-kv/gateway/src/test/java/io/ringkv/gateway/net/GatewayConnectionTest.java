package io.ringkv.gateway.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.RingKvException;
import io.ringkv.memory.MemoryAccount;
import io.ringkv.memory.PortMemory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class GatewayConnectionTest {
    private static final int MIB = 1 << 20;

    private final List<String> started = new ArrayList<>();
    private final Map<String, CompletableFuture<byte[]>> running = new HashMap<>();
    private final PortMemory memory = new PortMemory(8 * MIB / 7 * 8 + 8);

    /**
     * A request is two characters: its key, or * for none, and a number. One that begins with L lasts until a line end.
     */
    private final class Pairs implements Protocol {
        @Override
        public @Nullable GatewayCall next(ByteBuf input, boolean ended) {
            boolean isLong = input.isReadable() && input.getByte(input.readerIndex()) == 'L';
            int length = isLong ? input.bytesBefore((byte) '\n') + 1 : 2;
            if (length == 0 || input.readableBytes() < length) {
                return null;
            }
            String name = input.readCharSequence(length, StandardCharsets.ISO_8859_1)
                    .toString()
                    .substring(0, 2);
            return new GatewayCall() {
                @Override
                public CompletableFuture<byte[]> run(Reservation reservation) {
                    started.add(name);
                    return running.computeIfAbsent(name, any -> new CompletableFuture<>());
                }

                @Override
                public List<Bytes> keys() {
                    return name.startsWith("*") ? List.of() : List.of(Bytes.utf8(name.substring(0, 1)));
                }

                @Override
                public boolean isRead() {
                    return true;
                }
            };
        }

        @Override
        public byte[] refusal(RingKvException reason) {
            return reason.code().name().getBytes(StandardCharsets.US_ASCII);
        }
    }

    private TestConnection connect(int depth) {
        return new TestConnection(new Pairs(), memory, depth);
    }

    private String answer(TestConnection connection, String name, String reply) {
        Objects.requireNonNull(running.remove(name)).complete(reply.getBytes(StandardCharsets.US_ASCII));
        return connection.received();
    }

    @Test
    void runsCallsOfOneKeyInOrderAndAnswersAllInOrder() {
        TestConnection connection = connect(128);

        connection.send("a1b1a2*1c1");
        assertThat(started).containsExactly("a1", "b1");
        assertThat(answer(connection, "b1", "B")).isEmpty();
        assertThat(answer(connection, "a1", "A")).isEqualTo("AB");
        assertThat(started).containsExactly("a1", "b1", "a2");
        answer(connection, "a2", "A");
        assertThat(started).endsWith("*1");
        answer(connection, "*1", "S");
        assertThat(started).endsWith("c1");
    }

    @Test
    void aDepthOfOneOrdersAllCallsAndStopsReading() {
        TestConnection connection = connect(1);

        connection.send("a1b1");
        assertThat(started).containsExactly("a1");
        assertThat(connection.isReading()).isFalse();
        assertThat(answer(connection, "a1", "A") + answer(connection, "b1", "B"))
                .isEqualTo("AB");
        assertThat(connection.isReading()).isTrue();
    }

    @Test
    void aResultThatDoesNotFitIsReadAgainBeforeLaterCallsOnItsKey() {
        TestConnection connection = connect(128);
        connection.send("a1b1c1c2");

        answer(connection, "b1", "x".repeat(3 * MIB));
        answer(connection, "c1", "x".repeat(3 * MIB));
        assertThat(memory.usedBytes()).isLessThan(4 * MIB);
        assertThat(answer(connection, "a1", "A")).hasSize(1 + 3 * MIB);
        assertThat(started).containsExactly("a1", "b1", "c1", "c1");
        assertThat(answer(connection, "c1", "C") + answer(connection, "c2", "D"))
                .isEqualTo("CD");
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aClientThatTakesNoRepliesIsNotReadAndThenClosed() {
        TestConnection connection = connect(128);
        connection.takeReplies(false);
        connection.send("a1a2");

        answer(connection, "a1", "x".repeat(5 * MIB));
        assertThat(connection.isReading()).isFalse();
        assertThat(started).containsExactly("a1");
        connection.after(GatewayConnection.STALL_SECONDS + 1);
        assertThat(connection.isOpen()).isFalse();
        connection.takeReplies(true);
        connection.received();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void repliesThatAClientDoesNotTakeShareOneBuffer() {
        TestConnection connection = connect(128);
        connection.takeReplies(false);
        StringBuilder sent = new StringBuilder();
        StringBuilder received = new StringBuilder();
        for (int i = 0; i < 100; i++) {
            connection.send("a1");
            String reply = i == 50 ? "x".repeat(MIB) : i + ",";
            sent.append(reply);
            received.append(answer(connection, "a1", reply));
        }
        assertThat(connection.pendingWrites()).isEqualTo(1);

        connection.takeReplies(true);
        assertThat(received.append(connection.received())).hasToString(sent.toString());
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aRequestThatTricklesIsRefusedButAnIdleConnectionStays() {
        TestConnection connection = connect(128);
        assertThat(connection.after(100)).isEmpty();

        StringBuilder replies = new StringBuilder();
        for (int second = 0; second <= GatewayConnection.ARRIVAL_SECONDS; second++) {
            replies.append(connection.send("L")).append(connection.after(1));
        }
        assertThat(replies).hasToString("DEADLINE_EXCEEDED_NOT_APPLIED");
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void halfSentRequestsFillTheLimitButNeitherBlockEachOtherNorSmallOnes() {
        List<TestConnection> large =
                Stream.generate(() -> connect(128)).limit(20).toList();
        for (TestConnection connection : large) {
            for (int piece = 0; piece < 32 && connection.isReading(); piece++) {
                connection.send("L".repeat(32 << 10));
            }
        }
        assertThat(memory.usedBytes()).isBetween(8L * MIB, 10L * MIB);
        assertThat(large).anyMatch(connection -> !connection.isReading());

        TestConnection small = connect(128);
        small.send("a1");
        assertThat(answer(small, "a1", "A")).isEqualTo("A");
        List<TestConnection> left = new ArrayList<>(large);
        while (!left.isEmpty()) {
            left.forEach(TestConnection::received);
            TestConnection connection =
                    left.stream().filter(TestConnection::isReading).findFirst().orElseThrow();
            left.remove(connection);
            connection.send("\n");
            assertThat(answer(connection, "LL", "ok")).isEqualTo("ok");
        }
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void answersAfterTheClientHasFinishedSending() {
        TestConnection connection = connect(128);
        connection.send("a1b");
        connection.endInput();

        assertThat(answer(connection, "a1", "A")).isEqualTo("AINPUT_MALFORMED");
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void aCallThatWaitsForMemoryIsNotRunAgainForAClientThatHasLeft() {
        assertThat(new MemoryAccount(memory, null).allows(9 * MIB)).isTrue();
        memory.pool().take(null, 9 * MIB);
        TestConnection connection = connect(1);
        connection.send("a1");
        assertThat(answer(connection, "a1", "x".repeat(MIB)) + connection.after(10))
                .isEmpty();
        assertThat(connection.isReading()).isTrue();

        assertThat(connection.endInput() + connection.after(1)).isEqualTo("OVERLOADED");
        assertThat(started).containsExactly("a1");
    }

    @Test
    void aLoneCallMayExceedThePoolThatItsOwnConnectionHasFilled() {
        PortMemory small = new PortMemory(8 << 20);
        new MemoryAccount(small, null).add(6 << 20);
        MemoryAccount call = new MemoryAccount(small, null);
        call.setConnectionBytes(6 << 20);

        assertThat(new MemoryAccount(small, null).tryHold(2 << 20, false, 16 << 20))
                .isFalse();
        assertThat(call.tryHold(2 << 20, false, 16 << 20)).isTrue();
    }
}
