package io.ringkv.gateway.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.TestLogins;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.TestConnection;
import io.ringkv.gateway.script.ScriptSandbox;
import io.ringkv.memory.FairPool;
import io.ringkv.support.time.MajorityClock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RespProtocolTest {
    private static final Supplier<Protocol> PROTOCOLS =
            protocols(() -> TestLogins.failing("The command is valid"), true);

    private final TestConnection connection = new TestConnection(PROTOCOLS.get());

    static Supplier<Protocol> protocols(Supplier<Login> logins, boolean ordered) {
        return protocols(logins, ordered, new RefusedCommands(() -> 0));
    }

    private static Supplier<Protocol> protocols(Supplier<Login> logins, boolean ordered, RefusedCommands refused) {
        return RespProtocol.factory(
                logins,
                new RespConfig(ordered, Map.of(2L, "two/"), false),
                MajorityClock.alone(InstantSource.fixed(Instant.EPOCH)),
                new ScriptSandbox(1 << 20, new FairPool(2 << 20), () -> 0),
                new SharedCommits(() -> 0),
                refused);
    }

    @Test
    void aWrongPasswordIsRefusedAlthoughAuthenticationIsDisabled() {
        assertThat(connection
                        .send("AUTH nobody wrong\r\nAUTH wrong\r\nHELLO 3 AUTH nobody wrong\r\nPING\r\n")
                        .lines())
                .map(reply -> reply.split(" ", 2)[0])
                .containsExactly("-WRONGPASS", "-WRONGPASS", "-WRONGPASS", "+PONG");
    }

    @Test
    void countsRefusalsUnderBoundedNamesAndForgetsOldOnes() {
        AtomicLong nanos = new AtomicLong();
        RefusedCommands refused = new RefusedCommands(nanos::get);
        TestConnection counted = new TestConnection(
                protocols(() -> TestLogins.failing("valid"), true, refused).get());

        counted.send("hset h a b\r\nHSET h a c\r\nsecret\r\nCLIENT TRACKING on\r\nSELECT 15\r\n");
        nanos.set(TimeUnit.HOURS.toNanos(1));
        counted.send("SELECT 0\r\nFLUSHDB\r\n");

        assertThat(refused.all()).isEqualTo(Map.of("HSET", 2L, "OTHER", 1L, "FLUSHDB", 1L));
        assertThat(refused.recent()).containsOnlyKeys("FLUSHDB");
    }

    @Test
    void refusesDataCommandsFromARefusedSelectToAValidOne() {
        assertThat(connection.send("SELECT 16\r\nSET a b\r\nPING\r\nMULTI\r\nSET a b\r\nEXEC\r\n"))
                .containsSubsequence(
                        "out of range",
                        "no database is selected",
                        "+PONG",
                        "+OK",
                        "no database is selected",
                        "-EXECABORT");
        assertThat(connection.send("SELECT 2\r\nSET a b\r\n")).containsSubsequence("+OK", "The command is valid");
    }

    @Test
    void eachCommandOfABatchGetsItsFailure() {
        assertThat(connection.send("SET a b\r\n".repeat(5) + "GET\r\nPING\r\n"))
                .matches("(-ERR STARTING.*\r\n){5}-ERR wrong number.*\r\n\\+PONG\r\n");
    }

    @ParameterizedTest
    @CsvSource({"20, false", "40, true"})
    void buffersAPipelineWhoseClientTakesNoRepliesUpToALimitThatItNames(int megabytes, boolean isRefused) {
        String echo = "*2\r\n$4\r\nECHO\r\n$1000000\r\n" + "v".repeat(1_000_000) + "\r\n";
        connection.takeReplies(false);
        StringBuilder replies = new StringBuilder(connection.send(echo.repeat(megabytes)));
        assertThat(connection.isReading()).isEqualTo(!isRefused);
        replies.append(connection.after(2));
        assertThat(connection.isReading()).isTrue();

        connection.takeReplies(true);
        assertThat(replies.append(connection.after(0)).toString().replaceAll("v{9,}|\r\n", ""))
                .matches(isRefused ? "(.1000000){5}-ERR FRAME_TOO_LARGE.* 29360128 bytes.*" : "(.1000000){20}");
    }

    @Test
    void readsACommandThatArrivesByteByByte() {
        StringBuilder replies = new StringBuilder();
        "*2\r\n$4\r\necho\r\n$4\r\n\r\n\0*\r\n\r\nPING\n"
                .chars()
                .forEach(c -> replies.append(connection.send(Character.toString(c))));

        assertThat(replies).hasToString("$4\r\n\r\n\0*\r\n+PONG\r\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ECHO "a \\x41\\""       | a A"
            ECHO {"a":1}            | {"a":1}
            ECHO 'C:\\temp'         | C:\\temp
            hset a b c              | -ERR unknown command 'hset'
            GET                     | -ERR wrong number of arguments for 'get' command
            GET ""                  | KEY_EMPTY
            SET a b IFEQ c          | does not support 'SET IFEQ'
            SET a b EX 0            | -ERR invalid expire time in 'set' command
            SET a b EX 1 PX 1       | -ERR syntax error
            SET a b EX 1 KEEPTTL    | -ERR syntax error
            SET a b PX 1            | The command is valid
            SETEX a 400000000000 b  | TTL_INVALID
            FLUSHDB                 | resp.flush-all
            EXPIRE a 9223372036854775807 | -ERR invalid expire time in 'expire' command
            EXPIRE a 1 NX GT        | not compatible
            MSET a b c              | -ERR wrong number of arguments for 'mset' command
            EXEC                    | -ERR EXEC without MULTI
            DISCARD                 | -ERR DISCARD without MULTI
            SET a b NX XX           | -ERR syntax error
            INCRBY a 1.5            | -ERR value is not an integer
            SCAN x                  | -ERR invalid cursor
            SELECT 16               | -ERR DB index
            HELLO 4                 | -NOPROTO
            HELLO 3                 | %7
            CONFIG SET dir /tmp     | does not support 'CONFIG SET'
            """)
    void answersAndKeepsTheConnection(String command, String reply) {
        assertThat(connection.send(command + "\r\n")).contains(reply);
        assertThat(connection.isOpen()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "GET /key HTTP/1.1\r\n",
                "\026\003\001hello\n",
                "*2147483647\r\n",
                "*1\r\n*1\r\n",
                "*1\r\n$-1\r\n",
                "*1\r\n$999999999999\r\n",
                "*1\r\n$1\r\nab\r\n"
            })
    void runsNothingAfterInputThatIsNotResp(String beginning) {
        assertThat(connection.send(beginning + "PING\r\n").lines())
                .singleElement()
                .asString()
                .matches("-ERR (MALFORMED_FRAME|FRAME_TOO_LARGE).*");
        assertThat(connection.isOpen()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HSET a b c", "GET", "SET '' b", "SCAN 0", "DISCARD now"})
    void aCommandThatCannotBeQueuedAbortsTheTransaction(String command) {
        assertThat(connection.send("MULTI\r\n" + command + "\r\nSET a b\r\nEXEC\r\nEXEC\r\n"))
                .matches("\\+OK\r\n-ERR .*\r\n\\+QUEUED\r\n-EXECABORT .*\r\n-ERR EXEC without MULTI\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"MULTI", "WATCH a", "UNWATCH", "INCRBY a x", "SET a b NX XX", "PING"})
    void otherMistakesDoNotAbortIt(String command) {
        assertThat(connection.send("MULTI\r\n" + command + "\r\nEXEC\r\n")).contains("The command is valid");
    }

    @Test
    void boundsTheQueue() {
        String large = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1000000\r\n" + "v".repeat(1_000_000) + "\r\n";
        for (String commands : List.of("GET a\r\n".repeat(Limits.MAX_TXN_OPERATIONS + 1), large.repeat(13))) {
            assertThat(connection.send("MULTI\r\n" + commands + "EXEC\r\n"))
                    .containsSubsequence("+QUEUED", "TXN_TOO_LARGE", "-EXECABORT");
        }
    }

    @Test
    void aRefusedWatchKeepsTheTransactionFromCommitting() {
        assertThat(connection.send("WATCH a ''\r\nMULTI\r\nSET a b\r\nEXEC\r\n"))
                .endsWith("+QUEUED\r\n*-1\r\n");
    }

    @ParameterizedTest
    @CsvSource({
        "user:*, user:, user:, true",
        "a?c, a, abc, true",
        "a?c, a, abcd, false",
        "*a*b, '', xaxbab, true",
        "[a-c][^x]*, '', by, true",
        "[a-c][^x]*, '', bx, false",
        "a\\*b, a*b, a*b, true",
        "a[], a, a, false"
    })
    void matchesPatterns(String pattern, String prefix, String key, boolean matches) {
        Glob glob = new Glob(Bytes.utf8(pattern));

        assertThat(glob.prefix()).isEqualTo(Bytes.utf8(prefix));
        assertThat(glob.matches(Bytes.utf8(key))).isEqualTo(matches);
    }

    @Test
    void survivesDamagedCommands() {
        TestConnection.fuzz(
                PROTOCOLS,
                "*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\nvv\r\n$3\r\nGET\r\nHELLO 3 SETNAME \"a\\x41\"\r\n"
                        + "SCAN 12 MATCH a[^b-c\\]]*? COUNT 10\r\nDECRBY n 5\r\nDECR n\r\nDEL a 'b c'\r\nCONFIG GET save");
    }

    @Test
    void survivesDamagedTransactions() {
        TestConnection.fuzz(PROTOCOLS, """
                WATCH a b
                MULTI
                SET a b NX PXAT 1500
                EXPIRE a -10 GT
                MSETNX a 1 b 2
                EXEC
                SETEX a 10 b
                TTL a
                """);
    }
}
