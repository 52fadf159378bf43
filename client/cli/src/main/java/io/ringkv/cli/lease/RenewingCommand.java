package io.ringkv.cli.lease;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.ShutdownGuard;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Lease;
import io.ringkv.client.LeaseId;
import io.ringkv.client.Leases;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the commands that start or extend a lease, and can then keep it alive. */
abstract class RenewingCommand extends ClientCommand {
    @Option(
            names = "--keep-alive",
            description = "Renew the lease until interrupted, and then revoke it. Exit code 3 if it ends before.")
    private boolean keepAlive;

    /** Starts or extends the lease once, and prints the result. */
    abstract void once(Leases leases, Console console) throws InterruptedException, ExecutionException;

    /** Starts or extends the lease, which the client then renews. */
    abstract CompletableFuture<Lease> open(Leases leases);

    /** The line to print, unless the output is JSON. */
    abstract String text(LeaseId id, Duration ttl);

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(!keepAlive);
    }

    @Override
    protected final int run(RingKvClient client, Console console) throws InterruptedException, ExecutionException {
        Leases leases = client.leases().withTimeout(timeout());
        if (!keepAlive) {
            once(leases, console);
            return 0;
        }
        try (ShutdownGuard guard = new ShutdownGuard(timeout())) {
            Lease lease = open(leases).get();
            try {
                print(lease.id(), lease.ttl(), console);
                lease.whenEnded().get();
            } finally {
                // Unlike close(), this also waits on an interrupted thread. If it fails, the lease expires.
                boolean unused = lease.revoke().exceptionally(failure -> false).join();
            }
            throw new RingKvException(
                    ErrorCode.LEASE_ENDED, "The lease " + lease.id() + " was revoked, or could not be renewed in time");
        } catch (InterruptedException e) {
            return ExitCode.INTERRUPTED.value();
        }
    }

    final void print(LeaseId id, Duration ttl, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("lease", id.toString());
            document.put("ttlMillis", ttl.toMillis());
            console.document(document);
        } else {
            console.line(text(id, ttl));
        }
    }
}
