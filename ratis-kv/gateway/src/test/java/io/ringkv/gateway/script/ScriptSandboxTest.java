package io.ringkv.gateway.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Bytes;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.memory.FairPool;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a script cannot do. {@code RedisComparisonIT} compares what it can do with Redis. */
class ScriptSandboxTest {
    @AutoClose
    private static final ScriptSandbox SANDBOX = new ScriptSandbox(16 << 20, new FairPool(32 << 20), () -> 0);

    private static CompletableFuture<String> run(String source, CompletableFuture<byte[]> reply) {
        return SANDBOX.run(
                        new Script(
                                Bytes.utf8(source),
                                List.of(),
                                List.of(),
                                Bytes.utf8("nil").toByteArray()),
                        words -> reply,
                        () -> {})
                .thenApply(result -> Bytes.wrap(result).toUtf8().strip());
    }

    private static String run(String source) {
        return run(
                        source,
                        CompletableFuture.failedFuture(new RingKvException(ErrorCode.UNAVAILABLE, "The shard is down")))
                .join();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            while true do pcall(function() while true do end end) end      | CPU time
            return string.find(('a'):rep(60), ('a*'):rep(20) .. 'b')       | CPU time
            return ('x'):rep(2e9)                                          | memory
            local s = 'x' while true do s = s .. s end                     | memory
            local t while true do t = {t} end                              | memory
            return (('x'):rep(1e5):gsub('x', ('y'):rep(1e5)))              | memory
            return unpack({}, 1, 1e9)                                      | memory
            return cjson.encode({[2e9] = 1})                               | memory
            local t = {1} for i = 1, 60 do t = {t, t} end return t         | memory
            xpcall(function() error('x') end, function() return ('x'):rep(2e9) end) return 1 | memory
            local function f() return 1 + f() end return f()               | stack
            local t = {} t[1] = t return t                                 | stack
            pcall(redis.pcall, 'get', 'k') return 1                        | The shard is down
            """)
    void isStoppedAndCannotCatchThat(String source, String cause) {
        assertThatThrownBy(() -> run(source))
                .hasCauseInstanceOf(RingKvException.class)
                .hasMessageContaining(cause);

        assertThat(run("return 1 + 1")).isEqualTo(":2");
        assertThat(SANDBOX.shared.allocatedBytes()).hasValue(0);
        assertThat(SANDBOX.shared.pool().used()).isZero();
    }

    @Test
    void seesNoGlobalsButThese() {
        assertThat(
                        run(
                                "local t = {} for name in pairs(_G) do t[#t + 1] = name end table.sort(t) return {ok = table.concat(t, ' ')}"))
                .isEqualTo(
                        "+ARGV KEYS _G _VERSION assert bit cjson cmsgpack error getmetatable ipairs math next pairs pcall rawequal rawget rawlen rawset redis select setmetatable string struct table tonumber tostring type unpack xpcall");
        assertThat(run("\033Lua")).startsWith("-ERR Error compiling");
    }

    @Test
    void leavesNothingForTheNext() {
        assertThat(run("x = 1 string.len = nil return getmetatable('')")).isEqualTo("nil");

        assertThat(run("return ('ab'):len() + string.len('c')")).isEqualTo(":3");
        assertThat(run("return x")).contains("nonexistent global variable 'x'");
    }

    /**
     * The lexer looks up keywords under a lock that all scripts share. The clock ends about every second turn that is
     * checked.
     */
    @Test
    void takesTurnsWithoutADeadlockWhileItIsCompiled() {
        Random random = new Random(1);
        try (ScriptSandbox sandbox =
                new ScriptSandbox(1 << 30, new FairPool(1 << 30), () -> random.nextInt(1_000_000_000))) {
            List<CompletableFuture<Optional<String>>> errors = Stream.generate(
                            () -> sandbox.compile(Bytes.utf8("do end ".repeat(2_000)), () -> {}))
                    .limit(32)
                    .toList();

            assertThat(errors)
                    .map(error -> error.get(Await.DEADLINE.toSeconds(), TimeUnit.SECONDS))
                    .containsOnly(Optional.empty());
        }
    }

    @Test
    void doesNotHoldBackOthersWhileItWaits() {
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        List<CompletableFuture<String>> waiting = Stream.generate(() -> run("return redis.call('incr', 'k')", reply))
                .limit(64)
                .toList();

        assertThat(run("return 1")).isEqualTo(":1");
        reply.complete(Bytes.utf8(":7\r\n").toByteArray());
        assertThat(waiting).map(CompletableFuture::join).containsOnly(":7");
    }

    @Test
    void aPeakIsRefusedQuicklyAndNoScriptStartsForACallerThatHasLeft() {
        AtomicLong nanos = new AtomicLong();
        Script waits = new Script(Bytes.utf8("redis.call('ping') return 1"), List.of(), List.of(), new byte[0]);
        byte[] pong = Bytes.utf8("+PONG\r\n").toByteArray();
        BlockingQueue<CompletableFuture<byte[]>> commands = new LinkedBlockingQueue<>();
        Function<List<Bytes>, CompletableFuture<byte[]>> held = words -> {
            CompletableFuture<byte[]> reply = new CompletableFuture<>();
            commands.add(reply);
            return reply;
        };
        try (ScriptSandbox sandbox = new ScriptSandbox(1 << 30, new FairPool(1 << 30), nanos::get)) {
            List<CompletableFuture<byte[]>> peak = Stream.generate(() -> sandbox.run(waits, held, () -> {}))
                    .limit(ScriptThread.THREADS_MAX + 1)
                    .toList();
            CompletableFuture<byte[]> departed = sandbox.run(waits, held, () -> {
                throw new IllegalStateException("has left");
            });
            Await.until("all threads wait", () -> commands.size() == ScriptThread.THREADS_MAX);
            nanos.set(TimeUnit.SECONDS.toNanos(3));
            commands.remove().complete(pong);
            Await.until("a late script has started", () -> commands.size() == ScriptThread.THREADS_MAX);

            assertThat(sandbox.run(waits, held, () -> {})).isCompletedExceptionally();

            commands.forEach(reply -> reply.complete(pong));
            peak.forEach(CompletableFuture::join);
            assertThatThrownBy(departed::join).hasMessageContaining("has left");
            assertThat(commands).hasSize(ScriptThread.THREADS_MAX);
            assertThat(sandbox.compile(Bytes.utf8("return 1"), () -> {}).join()).isEmpty();
        }
    }
}
