package io.ringkv.client.backup;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessReport;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.support.KeyspaceRules;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Reads the users and roles of a cluster, and installs them into a new one. */
public final class Users {
    private final RingKvClient client;
    private final Duration timeout;

    public Users(RingKvClient client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    AccessRules read() {
        return read("");
    }

    /** The same, but it may leave out what belongs to other keyspaces than this one. */
    public AccessRules read(String keyspace) {
        return retrying(() -> report(true, keyspace)).getRules();
    }

    /** Returns once all servers enforce the rules. Safe to repeat. */
    void install(AccessRules rules) {
        if (rules.getSerializedSize() <= KeyspaceRules.WHOLE_BYTES_MAX) {
            change(AccessChange.newBuilder().setInstall(rules));
        } else {
            KeyspaceRules.pieces(rules)
                    .forEach(piece -> change(AccessChange.newBuilder().setInstallPart(piece)));
        }
        if (rules.getEnabled()) {
            awaitServers();
            change(AccessChange.newBuilder().setSetEnabled(true));
        }
        awaitServers();
    }

    public void change(AccessChange.Builder change) {
        ChangeRequest request =
                ChangeRequest.newBuilder().setChangeAccess(change).build();
        retrying(() -> Waits.result(client.admin().change(request, timeout)));
    }

    /** Waits for the rules of this moment only, because other keyspaces may change their users all the time. */
    private void awaitServers() {
        AtomicLong awaited = new AtomicLong();
        retrying(() -> {
            // Naming any keyspace keeps the answer small.
            AccessReport report = report(false, KeyspaceMessages.DEFAULT_NAME);
            awaited.compareAndSet(0, report.getRules().getVersion());
            if (report.getServersBehindCount() > 0 && report.getConfirmedVersion() < Math.max(1, awaited.get())) {
                throw new RingKvException(
                        ErrorCode.UNAVAILABLE,
                        "The servers " + report.getServersBehindList() + " have not stored the users and roles yet");
            }
            return report;
        });
    }

    private AccessReport report(boolean withHashes, String keyspace) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.newBuilder().setWithHashes(withHashes).setKeyspace(keyspace))
                .build();
        return Waits.result(client.admin().ask(question, timeout)).getAccess();
    }

    private <T> T retrying(Supplier<T> attempt) {
        return Waits.retrying(timeout, Waits::isTransient, attempt);
    }
}
