package io.ringkv.etcd.api;

import com.google.common.io.BaseEncoding;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.AuthDisableRequest;
import com.ibm.etcd.api.AuthEnableRequest;
import com.ibm.etcd.api.AuthEnableResponse;
import com.ibm.etcd.api.AuthRoleAddRequest;
import com.ibm.etcd.api.AuthRoleDeleteRequest;
import com.ibm.etcd.api.AuthRoleGetRequest;
import com.ibm.etcd.api.AuthRoleGetResponse;
import com.ibm.etcd.api.AuthRoleGrantPermissionRequest;
import com.ibm.etcd.api.AuthRoleListRequest;
import com.ibm.etcd.api.AuthRoleListResponse;
import com.ibm.etcd.api.AuthRoleRevokePermissionRequest;
import com.ibm.etcd.api.AuthUserDeleteRequest;
import com.ibm.etcd.api.AuthUserGetRequest;
import com.ibm.etcd.api.AuthUserGetResponse;
import com.ibm.etcd.api.AuthUserGrantRoleRequest;
import com.ibm.etcd.api.AuthUserListRequest;
import com.ibm.etcd.api.AuthUserListResponse;
import com.ibm.etcd.api.AuthUserRevokeRoleRequest;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.StatusRequest;
import io.grpc.Status;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.client.Credentials;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.KeyspaceReads;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.etcd.AddedUser;
import io.ringkv.rpc.etcd.AuthStatusReply;
import io.ringkv.rpc.etcd.NewPassword;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * etcd's Auth service. It decides by the managers' rules, because this server's copy may lag, and answers a change once
 * this server enforces it.
 */
final class AuthMethods {
    private static final Duration TIMEOUT = Duration.ofSeconds(7);

    private AuthMethods() {}

    static void addTo(Registry methods) {
        methods.add("AuthStatus", "status", StatusRequest.getDefaultInstance(), AuthMethods::status);
        addChange(
                methods,
                "AuthEnable",
                "enable",
                AuthEnableRequest.getDefaultInstance(),
                (users, request) -> users.enable());
        addChange(
                methods,
                "AuthDisable",
                "disable",
                AuthDisableRequest.getDefaultInstance(),
                (users, request) -> users.disable());
        methods.add("UserAdd", "user/add", AddedUser.getDefaultInstance(), AuthMethods::addUser);
        methods.add(
                "UserChangePassword",
                "user/changepw",
                NewPassword.getDefaultInstance(),
                (call, request) -> changeWith(
                        call,
                        request.getPassword(),
                        request.getHashedPassword(),
                        (users, hash) -> users.changePassword(request.getName(), hash)));
        addChange(
                methods,
                "UserDelete",
                "user/delete",
                AuthUserDeleteRequest.getDefaultInstance(),
                (users, request) -> users.deleteUser(request.getName()));
        addChange(
                methods,
                "UserGrantRole",
                "user/grant",
                AuthUserGrantRoleRequest.getDefaultInstance(),
                (users, request) -> users.grantRole(request.getUser(), request.getRole()));
        addChange(
                methods,
                "UserRevokeRole",
                "user/revoke",
                AuthUserRevokeRoleRequest.getDefaultInstance(),
                (users, request) -> users.revokeRole(request.getName(), request.getRole()));
        addRoleChanges(methods);
        addReads(methods);
    }

    private static void addRoleChanges(Registry methods) {
        addChange(
                methods,
                "RoleAdd",
                "role/add",
                AuthRoleAddRequest.getDefaultInstance(),
                (users, request) -> users.addRole(request.getName()));
        addChange(
                methods,
                "RoleDelete",
                "role/delete",
                AuthRoleDeleteRequest.getDefaultInstance(),
                (users, request) -> users.deleteRole(request.getRole()));
        addChange(
                methods,
                "RoleGrantPermission",
                "role/grant",
                AuthRoleGrantPermissionRequest.getDefaultInstance(),
                KeyspaceUsers::grantPermission);
        addChange(
                methods,
                "RoleRevokePermission",
                "role/revoke",
                AuthRoleRevokePermissionRequest.getDefaultInstance(),
                (users, request) -> users.revokePermission(request.getRole(), request.getKey(), request.getRangeEnd()));
    }

    private static void addReads(Registry methods) {
        methods.add(
                "UserList",
                "user/list",
                AuthUserListRequest.getDefaultInstance(),
                (call, request) -> read(
                        call,
                        false,
                        (users, header) -> AuthUserListResponse.newBuilder()
                                .setHeader(header)
                                .addAllUsers(users.users())
                                .build()));
        methods.add(
                "RoleList",
                "role/list",
                AuthRoleListRequest.getDefaultInstance(),
                (call, request) -> read(
                        call,
                        false,
                        (users, header) -> AuthRoleListResponse.newBuilder()
                                .setHeader(header)
                                .addAllRoles(users.roles())
                                .build()));
        methods.add(
                "UserGet",
                "user/get",
                AuthUserGetRequest.getDefaultInstance(),
                (call, request) -> read(
                        call,
                        call.access()
                                .caller()
                                .claim()
                                .user()
                                .equals(KeyspaceNames.of(call.access().keyspace(), request.getName())),
                        (users, header) -> AuthUserGetResponse.newBuilder()
                                .setHeader(header)
                                .addAllRoles(users.rolesOf(request.getName()))
                                .build()));
        methods.add(
                "RoleGet",
                "role/get",
                AuthRoleGetRequest.getDefaultInstance(),
                (call, request) -> read(
                        call,
                        call.access().hasRole(request.getRole()),
                        (users, header) -> AuthRoleGetResponse.newBuilder()
                                .setHeader(header)
                                .addAllPerm(users.permissionsOf(request.getRole()))
                                .build()));
    }

    private static <Q extends Message> void addChange(
            Registry methods,
            String name,
            String jsonPath,
            Q prototype,
            BiFunction<KeyspaceUsers, Q, AccessChange.Builder> decision) {
        methods.add(
                name, jsonPath, prototype, (call, request) -> change(call, users -> decision.apply(users, request)));
    }

    private static CompletableFuture<AuthStatusReply> status(EtcdCall call, StatusRequest request) {
        AccessControl access = call.access().client().server().access();
        return CompletableFuture.completedFuture(AuthStatusReply.newBuilder()
                .setHeader(call.header(0))
                .setEnabled(access.checksRightsIn(call.access().keyspace()))
                .setAuthRevision(access.policy().version())
                .build());
    }

    /** @param isOwn whether the caller asks about itself or one of its roles, for which it need not be root */
    private static <T> CompletableFuture<T> read(
            EtcdCall call, boolean isOwn, BiFunction<KeyspaceUsers, ResponseHeader, T> answer) {
        if (!isOwn) {
            call.access().requireRoot();
        }
        return call.revisions()
                .thenCompose(now -> call.atManagers(() -> rules(call))
                        .thenCompose(rules -> enforced(call, rules))
                        .thenApply(rules -> {
                            // The first check may have used rules from before the keyspace was protected.
                            if (!isOwn) {
                                call.access().requireRoot();
                            }
                            return answer.apply(
                                    new KeyspaceUsers(call.access().keyspace(), rules), call.header(now.getRevision()));
                        }));
    }

    /**
     * As in etcd, {@code no_password} overrides a password. A user that is added with neither gets a random one, which
     * root can replace.
     */
    private static CompletableFuture<AuthEnableResponse> addUser(EtcdCall call, AddedUser request) {
        if (request.getOptions().getNoPassword()) {
            return change(call, users -> users.addUser(request.getName(), null));
        }
        boolean hasNone =
                request.getPassword().isEmpty() && request.getHashedPassword().isEmpty();
        return changeWith(
                call,
                hasNone ? Secrets.newToken("") : request.getPassword(),
                request.getHashedPassword(),
                (users, hash) -> users.addUser(request.getName(), hash));
    }

    private static PasswordHash decode(String hashedPassword) {
        BaseEncoding base64 = BaseEncoding.base64();
        String text = hashedPassword.replaceAll("\\R", "");
        ByteString hash = base64.canDecode(text) ? ByteString.copyFrom(base64.decode(text)) : ByteString.EMPTY;
        if (!Passwords.isBcrypt(hash)) {
            throw EtcdError.other(
                    Status.INVALID_ARGUMENT, "hashedPassword is not the Base64 of " + Passwords.BCRYPT_FORM);
        }
        return Passwords.ofBcrypt(hash);
    }

    private static CompletableFuture<AuthEnableResponse> changeWith(
            EtcdCall call,
            String password,
            String hashedPassword,
            BiFunction<KeyspaceUsers, PasswordHash, AccessChange.Builder> decision) {
        call.access().requireRoot();
        if (Passwords.isEmpty(password) == hashedPassword.isEmpty()) {
            throw EtcdError.other(
                    Status.INVALID_ARGUMENT, "give either a password that is not empty, or hashedPassword");
        }
        if (!hashedPassword.isEmpty()) {
            PasswordHash hash = decode(hashedPassword);
            return change(call, users -> decision.apply(users, hash));
        }
        if (password.length() > Credentials.PASSWORD_CHARS_MAX) {
            throw EtcdError.other(
                    Status.INVALID_ARGUMENT,
                    "a password has at most " + Credentials.PASSWORD_CHARS_MAX + " characters");
        }
        // A hash takes a large part of a second, so none is made for a request that is refused or abandoned.
        return read(call, false, (users, header) -> decision.apply(users, PasswordHash.getDefaultInstance()))
                .thenCompose(acceptable -> {
                    if (call.hasEnded()) {
                        throw Status.CANCELLED.asRuntimeException();
                    }
                    CompletableFuture<PasswordHash> hash = call.access()
                            .client()
                            .server()
                            .passwords()
                            .create(call.access().keyspace(), password);
                    call.endListeners().add(() -> hash.completeExceptionally(Status.CANCELLED.asRuntimeException()));
                    return hash.whenCompleteAsync((made, failure) -> {}, loop(call));
                })
                .thenCompose(hash -> change(call, users -> decision.apply(users, hash)));
    }

    /** The replies to all changes have only a header, so one type stands for them. */
    private static CompletableFuture<AuthEnableResponse> change(
            EtcdCall call, Function<KeyspaceUsers, AccessChange.Builder> decision) {
        return read(
                        call,
                        false,
                        (users, header) -> Map.entry(decision.apply(users).build(), header))
                .thenCompose(decided -> call.reads()
                        .describe()
                        .thenAccept(KeyspaceMirrors::requireOwnUsers)
                        .thenCompose(isSource -> propose(call, decided.getKey()))
                        .thenApply(enforced -> AuthEnableResponse.newBuilder()
                                .setHeader(decided.getValue())
                                .build()));
    }

    private static CompletableFuture<?> propose(EtcdCall call, AccessChange change) {
        KeyspaceReads atOnce = read -> call.keyspace().read(read, RemoteKeyspace.TIMEOUT);
        return call.atManagers(() -> managers(call)
                        .change(
                                ChangeRequest.newBuilder()
                                        .setChangeAccess(change.toBuilder()
                                                .setDeletedMillis(call.access().deletedMillis()))
                                        .build(),
                                TIMEOUT)
                        .whenCompleteAsync(
                                (reply, failure) -> call.access()
                                        .caller()
                                        .auditCommand(
                                                null,
                                                call.access().action() + " " + AccessText.of(change),
                                                failure == null
                                                        ? "OK"
                                                        : Failures.of(failure)
                                                                .code()
                                                                .name()),
                                loop(call)))
                // The change is made, so from here on nothing waits for admission, and no refusal may be reported.
                .thenCompose(reply -> KeyspaceMirrors.confirmUsers(atOnce.describe()))
                .thenCompose(confirmed -> rules(call)
                        .thenCompose(rules -> enforced(call, rules))
                        .exceptionally(failure -> AccessRules.getDefaultInstance()));
    }

    /** Completes with the managers' rules once this server enforces them. */
    private static CompletableFuture<AccessRules> enforced(EtcdCall call, AccessRules rules) {
        return call.retryFor(
                TIMEOUT,
                () -> call.access().client().policy().version() >= rules.getVersion()
                        ? CompletableFuture.completedFuture(rules)
                        : CompletableFuture.failedFuture(EtcdError.NO_LEADER.exception()));
    }

    private static CompletableFuture<AccessRules> rules(EtcdCall call) {
        return managers(call)
                .ask(
                        Question.newBuilder()
                                .setAccess(AccessQuestion.newBuilder()
                                        .setKeyspace(call.access().keyspace()))
                                .build(),
                        TIMEOUT)
                .whenCompleteAsync((answer, failure) -> {}, loop(call))
                .thenApply(answer -> answer.getAccess().getRules());
    }

    private static ClusterAdmin managers(EtcdCall call) {
        return call.access().client().server().managers().get();
    }

    private static ScheduledExecutorService loop(EtcdCall call) {
        return call.keyspace().hub().loop();
    }

    /** Takes a method of the Auth service, with the end of its JSON route. */
    interface Registry {
        <Q extends Message> void add(
                String name,
                String jsonPath,
                Q prototype,
                BiFunction<EtcdCall, Q, CompletableFuture<? extends Message>> answer);
    }
}
