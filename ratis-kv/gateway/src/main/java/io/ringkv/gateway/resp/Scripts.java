package io.ringkv.gateway.resp;

import io.ringkv.auth.rules.Requirement;
import io.ringkv.client.Bytes;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.script.Script;
import io.ringkv.gateway.script.ScriptSandbox;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * EVAL, EVALSHA and SCRIPT, with the cached scripts of a port. A script is one step of a transaction, and its commands
 * are further steps of the same one. Thread-safe.
 */
final class Scripts {
    private static final int SCRIPT_BYTES_MAX = 256 << 10;
    private static final int CACHE_BYTES_MAX = 8 << 20;

    /** Charged for the objects of a cached script. */
    private static final int ENTRY_BYTES = 256;

    private final ScriptSandbox sandbox;
    private final Ttls ttls;
    private final RefusedCommands refused;

    /** By SHA-1, the least recently used first. */
    private final Map<String, Bytes> cache = new LinkedHashMap<>(16, 0.75f, true);

    private long cacheBytes;

    Scripts(ScriptSandbox sandbox, Ttls ttls, RefusedCommands refused) {
        this.refused = refused;
        this.sandbox = sandbox;
        this.ttls = ttls;
    }

    /** The declared keys are read in one round trip before the script starts. */
    Step<byte[]> eval(Command command, Resp resp, Executor loop) {
        List<Bytes> words = command.expect(2, Integer.MAX_VALUE).arguments();
        long count = command.integer(1);
        if (count < 0 || count > words.size() - 2) {
            throw new Command.Refusal(
                    "ERR Number of keys can't be " + (count < 0 ? "negative" : "greater than number of args"));
        }
        String digest = command.name().startsWith("EVALSHA") ? words.get(0).toUtf8() : remember(checked(words.get(0)));
        int end = 2 + (int) count;
        List<Bytes> keys = words.subList(2, end).stream()
                .filter(key -> !key.isEmpty())
                .map(command::prefixed)
                .toList();
        Bytes known = find(Bytes.utf8(digest));
        boolean isReadOnlyCommand = command.name().endsWith("_RO");
        Function<TransactionView, CompletableFuture<byte[]>> action = view -> {
            // An earlier command of the transaction may have loaded it.
            Bytes source = known != null ? known : find(words.get(0));
            if (source == null) {
                return CompletableFuture.completedFuture(Resp.error("NOSCRIPT No matching script. Please use EVAL."));
            }
            boolean isReadOnly;
            try {
                isReadOnly = ScriptFlags.isReadOnly(source, isReadOnlyCommand);
            } catch (Command.Refusal e) {
                return CompletableFuture.completedFuture(e.reply());
            }
            Script script = new Script(
                    source, words.subList(2, end), words.subList(end, words.size()), resp.value(Optional.empty()));
            Function<List<Bytes>, CompletableFuture<byte[]>> call =
                    called -> call(Command.of(called, command.prefix()), isReadOnly, view);
            return sandbox.run(
                            script,
                            called -> CompletableFuture.completedFuture(called).thenComposeAsync(call, loop),
                            view::requireCaller)
                    .whenCompleteAsync((reply, failure) -> view.reserve(failure == null ? reply.length : 0), loop);
        };
        return new Step<>(keys, Step.Reads.VALUE, action, isReadOnlyCommand);
    }

    /** A mistake in the command is a reply, which the script may handle. Any other failure ends the transaction. */
    private CompletableFuture<byte[]> call(Command command, boolean isReadOnly, TransactionView view) {
        try {
            Step<byte[]> step = CommandSteps.of(command, Resp.V2, ttls);
            if (step == null) {
                return CompletableFuture.completedFuture(
                        switch (command.name()) {
                            case "TIME" -> ttls.time();
                            case "PING", "ECHO" -> command.echo();
                            default -> {
                                refused.add(command.name());
                                yield Resp.error("ERR RingKV does not support the command "
                                        + Failures.quoted(command.name()) + " in scripts");
                            }
                        });
            } else if (isReadOnly && !step.isRead()) {
                throw new Command.Refusal("ERR Write commands are not allowed from read-only scripts.");
            }
            return step.run(view);
        } catch (Command.Refusal e) {
            return CompletableFuture.completedFuture(e.reply());
        }
    }

    /** SCRIPT, as a step that uses no key. */
    Step<byte[]> manage(Command command, Login login) {
        Executor loop = login.loop();
        return switch (command.expect(1, Integer.MAX_VALUE).option(0)) {
            case "LOAD" -> {
                Bytes source = checked(command.expect(2, 2).argument(1));
                yield new Step<>(
                        List.of(),
                        Step.Reads.NOTHING,
                        view -> sandbox.compile(source, view::requireCaller)
                                .whenCompleteAsync((error, failure) -> {}, loop)
                                .thenApply(
                                        error -> error.map(Resp::error).orElseGet(() -> Resp.bulk(remember(source)))));
            }
            case "EXISTS" ->
                Step.on(
                        List.of(),
                        Step.Reads.NOTHING,
                        view -> Resp.array(command.arguments().stream()
                                .skip(1)
                                .map(digest -> Resp.integer(find(digest) == null ? 0 : 1))
                                .toList()));
            case "FLUSH" -> {
                // All users share the cache.
                login.require("RESP SCRIPT FLUSH", rights -> rights.meets(Requirement.ADMIN), "the role admin");
                yield Step.on(List.of(), Step.Reads.NOTHING, view -> flush());
            }
            case "KILL" -> throw new Command.Refusal("NOTBUSY A script ends by itself at its time limit.");
            default -> throw command.unsupported(0);
        };
    }

    private static Bytes checked(Bytes source) {
        if (source.size() > SCRIPT_BYTES_MAX) {
            throw new Command.Refusal(
                    "ERR the script has " + source.size() + " bytes; the limit is " + SCRIPT_BYTES_MAX);
        }
        ScriptFlags.isReadOnly(source, false);
        return source;
    }

    private synchronized byte[] flush() {
        cache.clear();
        cacheBytes = 0;
        return Resp.OK;
    }

    private synchronized @Nullable Bytes find(Bytes digest) {
        return cache.get(digest.toUtf8().toLowerCase(Locale.ROOT));
    }

    private synchronized String remember(Bytes source) {
        String digest = Script.sha1(source);
        Bytes earlier = cache.putIfAbsent(digest, source);
        if (earlier != null && !earlier.equals(source)) {
            throw new Command.Refusal("ERR another script has the same SHA-1");
        }
        cacheBytes += earlier == null ? source.size() + ENTRY_BYTES : 0;
        for (Iterator<Bytes> oldest = cache.values().iterator(); cacheBytes > CACHE_BYTES_MAX; oldest.remove()) {
            cacheBytes -= oldest.next().size() + ENTRY_BYTES;
        }
        return digest;
    }
}
