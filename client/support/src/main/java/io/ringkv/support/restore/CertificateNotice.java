package io.ringkv.support.restore;

import com.google.common.collect.Comparators;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Users;
import io.ringkv.common.Feature;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.UnboundCertificates;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Tells an admin which of the keyspaces that a command has opened refuse {@link UnboundCertificates}. */
public final class CertificateNotice {
    /** A failover or restore is complete without the managers, so it must not wait long for them. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private CertificateNotice() {}

    /** Empty if there is nothing to tell. Blocks, and does not fail. */
    public static Optional<String> of(RingKvClient client, List<KeyspaceRecord> keyspaces, Duration timeout) {
        try {
            if (keyspaces.isEmpty()
                    || !Feature.CONFIRMED_KEYSPACES.isActive(
                            Shards.of(client).map().activeLevel())) {
                return Optional.empty();
            }
            String name = keyspaces.size() == 1 ? keyspaces.getFirst().getName() : "";
            return UnboundCertificates.notice(
                    new Users(client, Comparators.min(timeout, PATIENCE)).read(name), keyspaces);
        } catch (RingKvException e) {
            return Optional.of(unchecked(e));
        }
    }

    /** The notice of a command that could not find out. */
    public static String unchecked(RingKvException cause) {
        return "It could not be checked which keyspaces refuse client certificates without a keyspace id. If one does, "
                + UnboundCertificates.remedy("NAME") + ". " + cause.getMessage();
    }
}
