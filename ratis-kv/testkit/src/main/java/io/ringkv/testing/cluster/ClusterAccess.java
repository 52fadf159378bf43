package io.ringkv.testing.cluster;

import com.google.protobuf.ByteString;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.User;
import io.ringkv.rpc.UserToken;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sets up the users of an embedded cluster. Threading: stateless; blocks. */
final class ClusterAccess {

    private ClusterAccess() {}

    /** Credentials for a cluster that is restarted from its directory; null if it never had users. */
    static @Nullable Credentials storedMembership(Path dataDirectory) {
        try {
            String member =
                    AuthHeaders.member(AccessRulesFile.read(dataDirectory).getMemberSecret());
            return member == null ? null : Credentials.header(member);
        } catch (IOException none) {
            return null;
        }
    }

    /** The user gets a token, which needs no slow hash. */
    static Credentials addUser(RingKvClient client, String name, List<String> roles, Duration timeout) {
        String token = Secrets.newToken(name);
        User.Builder user = User.newBuilder()
                .addAllRoles(roles)
                .setCertificate(true)
                .addTokens(UserToken.newBuilder().setName("test").setDigest(Secrets.digest(token)));
        change(client, AccessChange.newBuilder().setName(name).setAddUser(user), timeout);
        awaitServers(client, timeout);
        return Credentials.token(token);
    }

    static void addRole(RingKvClient client, String name, List<String> prefixes, Duration timeout) {
        change(client, AccessChange.newBuilder().setName(name).setAddRole(true), timeout);
        for (String prefix : prefixes) {
            PrefixGrant.Builder grant = PrefixGrant.newBuilder()
                    .setPrefix(ByteString.copyFromUtf8(prefix))
                    .setRead(true)
                    .setWrite(true);
            change(client, AccessChange.newBuilder().setName(name).setGrantPrefix(grant), timeout);
        }
    }

    static void enable(RingKvClient client, Duration timeout) {
        change(client, AccessChange.newBuilder().setSetEnabled(true), timeout);
        awaitServers(client, timeout);
    }

    private static void change(RingKvClient client, AccessChange.Builder change, Duration timeout) {
        ChangeReply unused = client.admin()
                .change(ChangeRequest.newBuilder().setChangeAccess(change).build(), timeout)
                .join();
    }

    private static void awaitServers(RingKvClient client, Duration timeout) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.getDefaultInstance())
                .build();
        Supplier<List<String>> behind =
                () -> client.admin().ask(question, timeout).join().getAccess().getServersBehindList();
        EmbeddedCluster.await(timeout, () -> behind.get().isEmpty(), () -> behind.get() + " lack the access rules");
    }
}
