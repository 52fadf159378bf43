package io.ringkv.gateway.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadFreshness;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.id.ShardId;
import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.gateway.net.TestConnection;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Pipelined commands on one key share an operation only if it starts after all of them have arrived. */
class SharedOperationsTest {
    private static final ShardId SHARD = new ShardId(1);

    private final Deque<Runnable> answers = new ArrayDeque<>();
    private final TestConnection connection = new TestConnection(
            RespProtocolTest.protocols(() -> TestLogins.of(this::client), false).get());
    private long stored;
    private int operations;

    /** A store of one counter. An operation takes effect at once, and is answered later. */
    private RingKvClient client() {
        return (RingKvClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RingKvClient.class}, (proxy, method, arguments) -> {
                    Object result = apply(method.getName(), arguments[1]);
                    CompletableFuture<Object> answer = new CompletableFuture<>();
                    answers.add(() -> answer.complete(result));
                    return answer;
                });
    }

    private Object apply(String operation, Object argument) {
        operations++;
        if (operation.equals("put")) {
            stored = Long.parseLong(((Bytes) argument).toUtf8());
            return new PutResult(SHARD, operations, 1);
        } else if (operation.equals("increment")) {
            stored += (Long) argument;
            return new IncrementResult(SHARD, stored, operations);
        }
        return new GetResult(
                Optional.of(new KeyValue(Bytes.utf8("k"), Bytes.utf8(Long.toString(stored)), 1, 1, 1)),
                new ReadFreshness(SHARD, Consistency.LINEARIZABLE, 1, OptionalLong.empty()));
    }

    private String answerOne() {
        answers.removeFirst().run();
        return connection.after(0);
    }

    @Test
    void aReadDoesNotShareOneThatBeganBeforeAnotherClientsWrite() {
        connection.send("GET k\r\n");
        stored = 7;
        connection.send("GET k\r\nGET k\r\n");

        assertThat(answerOne()).isEqualTo("$1\r\n0\r\n");
        assertThat(answerOne()).isEqualTo("$1\r\n7\r\n".repeat(2));
        assertThat(operations).isEqualTo(2);
    }

    @Test
    void commandsThatArriveAtAnyTimeGetTheResultsOfRunningOneByOne() {
        Random random = new Random(1);
        StringBuilder expected = new StringBuilder();
        StringBuilder received = new StringBuilder();
        long model = 0;
        int kind = 0;
        int commands = 2_000;
        for (int i = 0; i < commands; i++) {
            kind = random.nextInt(3) == 0 ? random.nextInt(3) : kind;
            long number = random.nextInt(7) - 2L;
            if (kind == 0) {
                model = number;
                expected.append("+OK\r\n");
                received.append(connection.send("SET k " + number + "\r\n"));
            } else if (kind == 1) {
                model += number;
                expected.append(":" + model + "\r\n");
                received.append(connection.send("INCRBY k " + number + "\r\n"));
            } else {
                expected.append("$" + Long.toString(model).length() + "\r\n" + model + "\r\n");
                received.append(connection.send("GET k\r\n"));
            }
            while (!answers.isEmpty() && (i == commands - 1 || random.nextInt(3) == 0)) {
                received.append(answerOne());
            }
        }

        assertThat(received).hasToString(expected.toString());
        assertThat(stored).isEqualTo(model);
        assertThat(operations).isLessThan(commands);
    }

    @Test
    void inConnectionOrderACommandStartsOnlyAfterTheOneBeforeIt() {
        TestConnection ordered = new TestConnection(RespProtocolTest.protocols(() -> TestLogins.of(this::client), true)
                .get());
        ordered.send("SET a 1\r\nGET b\r\n");
        ordered.send("INCR c\r\nINCR c\r\n");

        for (String replies : List.of("+OK\r\n", "$1\r\n1\r\n", ":2\r\n:3\r\n")) {
            assertThat(answers).hasSize(1);
            answers.removeFirst().run();
            assertThat(ordered.after(0)).isEqualTo(replies);
        }
    }
}
