package io.ringkv.gateway.script;

import io.ringkv.client.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What the sandbox calls across the boundary of its class loader. Thread-safe. */
public interface Interpreter {
    /** Returns the error reply's text if the script has a syntax error. */
    Optional<String> compile(Bytes source);

    /**
     * Runs a script, and returns its result or its error in RESP.
     *
     * @param commands runs a command, and returns its reply in RESP2
     */
    byte[] run(Script script, Function<List<Bytes>, byte[]> commands);
}
