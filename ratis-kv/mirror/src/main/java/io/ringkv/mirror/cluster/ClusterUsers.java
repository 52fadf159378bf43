package io.ringkv.mirror.cluster;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.Question;
import io.ringkv.support.restore.UserCopy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The users that the managers of a cluster keep for its keyspaces. */
public interface ClusterUsers {
    /**
     * The rules of the cluster with their hashes. Unless the name is empty, they may leave out those of other
     * keyspaces.
     */
    CompletableFuture<AccessRules> read(String keyspace);

    /** Gives a keyspace a ticket in place of the one that it has; 0 only ends that. Blocks. */
    void setTicket(String keyspace, long ticket);

    /**
     * Checks the users for a keyspace, and returns the step that installs them. Both block.
     *
     * @param endsFormer whether the keyspace also loses a protection that these users do not have
     * @param ticket unless it is 0, the step fails with {@code CONDITION_FAILED} if the keyspace does not have it
     */
    Runnable prepare(String keyspace, AccessRules users, boolean endsFormer, long ticket);

    /** Like {@link #prepare}, for the users of another tenant; see {@link UserCopy#prepareSuccession}. */
    Runnable prepareSuccession(String keyspace, AccessRules users, List<Long> ids, long ticket);

    /** Makes a keyspace accept the certificates that its source accepts; see {@link UserCopy#resume}. Blocks. */
    void resume(String keyspace, List<Long> ids, List<DeletedKeyspace> earlier, long ticket);

    /** Replaces the confirmation of a keyspace; one without fields removes it. Blocks. */
    void confirm(String keyspace, ConfirmedKeyspace confirmation);

    static ClusterUsers of(RingKvClient client, Duration timeout, Consumer<String> warnings) {
        return new ClusterUsers() {
            @Override
            public CompletableFuture<AccessRules> read(String keyspace) {
                Question question = Question.newBuilder()
                        .setAccess(
                                AccessQuestion.newBuilder().setWithHashes(true).setKeyspace(keyspace))
                        .build();
                return client.admin()
                        .ask(question, timeout)
                        .thenApply(answer -> answer.getAccess().getRules());
            }

            @Override
            public void setTicket(String keyspace, long ticket) {
                copyOf(keyspace, ticket).setTicket();
            }

            @Override
            public Runnable prepare(String keyspace, AccessRules users, boolean endsFormer, long ticket) {
                UserCopy copy = copyOf(keyspace, ticket);
                return endsFormer ? copy.prepareReplacement(users) : copy.prepareEvenIfEmpty(users);
            }

            @Override
            public Runnable prepareSuccession(String keyspace, AccessRules users, List<Long> ids, long ticket) {
                return copyOf(keyspace, ticket).prepareSuccession(users, ids);
            }

            @Override
            public void resume(String keyspace, List<Long> ids, List<DeletedKeyspace> earlier, long ticket) {
                copyOf(keyspace, ticket).resume(ids, earlier);
            }

            @Override
            public void confirm(String keyspace, ConfirmedKeyspace confirmation) {
                new KeyspaceLives(client.admin(), Shards.of(client).keyspace(keyspace, timeout)).confirm(confirmation);
            }

            private UserCopy copyOf(String keyspace, long ticket) {
                return new UserCopy(client, Shards.of(client).keyspace(keyspace, timeout), warnings, ticket);
            }
        };
    }
}
