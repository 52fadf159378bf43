package io.ringkv.etcd.api;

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
import com.ibm.etcd.api.AuthUserChangePasswordRequest;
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
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.client.Credentials;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.etcd.AuthStatusReply;
import io.ringkv.rpc.etcd.NewUser;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * etcd's Auth service. It decides by the managers' rules, because this server's copy may lag, and answers a change once this server
 * enforces it.
 */
final class AuthMethods {
    private static final Duration TIMEOUT = Duration.ofSeconds(7);
    private static final long POLL_MILLIS = 20;

    private AuthMethods() {}

    static void addTo(Methods methods) {
        methods.auth("AuthStatus", "status", StatusRequest.getDefaultInstance(), AuthMethods::status);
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
        methods.auth(
                "UserAdd",
                "user/add",
                NewUser.getDefaultInstance(),
                (call, request) -> request.getOptions().getNoPassword()
                        ? change(call, users -> users.addUser(request.getName(), null))
                        : changeWith(
                                call, request.getPassword(), (users, hash) -> users.addUser(request.getName(), hash)));
        methods.auth(
                "UserChangePassword",
                "user/changepw",
                AuthUserChangePasswordRequest.getDefaultInstance(),
                (call, request) -> changeWith(
                        call, request.getPassword(), (users, hash) -> users.changePassword(request.getName(), hash)));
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

    private static void addRoleChanges(Methods methods) {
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

    private static void addReads(Methods methods) {
        methods.auth(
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
        methods.auth(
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
        methods.auth(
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
        methods.auth(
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
            Methods methods,
            String name,
            String jsonPath,
            Q prototype,
            BiFunction<KeyspaceUsers, Q, AccessChange.Builder> decision) {
        methods.auth(
                name, jsonPath, prototype, (call, request) -> change(call, users -> decision.apply(users, request)));
    }

    private static CompletableFuture<AuthStatusReply> status(EtcdCall call, StatusRequest request) {
        Policy policy = call.access().client().server().access().policy();
        return CompletableFuture.completedFuture(AuthStatusReply.newBuilder()
                .setHeader(call.header(0))
                .setEnabled(policy.checksRightsIn(call.access().keyspace()))
                .setAuthRevision(policy.rules().getVersion())
                .build());
    }

    /** @param isOwn whether the caller asks about itself or one of its roles, for which it need not be root */
    private static <T> CompletableFuture<T> read(
            EtcdCall call, boolean isOwn, BiFunction<KeyspaceUsers, ResponseHeader, T> answer) {
        if (!isOwn) {
            call.access().requireRoot();
        }
        return call.keyspace()
                .revisions()
                .thenCompose(now -> rules(call)
                        .thenCompose(rules -> enforced(call, rules.getVersion(), TIMEOUT.toMillis())
                                .thenApply(isEnforced -> {
                                    // The first check may have used rules from before the keyspace was protected.
                                    EtcdError.NO_LEADER.throwIf(!isEnforced);
                                    if (!isOwn) {
                                        call.access().requireRoot();
                                    }
                                    return answer.apply(
                                            new KeyspaceUsers(call.access().keyspace(), rules),
                                            call.header(now.getRevision()));
                                })));
    }

    private static CompletableFuture<AuthEnableResponse> changeWith(
            EtcdCall call, String password, BiFunction<KeyspaceUsers, PasswordHash, AccessChange.Builder> decision) {
        call.access().requireRoot();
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
                    CompletableFuture<PasswordHash> hash =
                            call.access().client().server().access().hash(password);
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
                .thenCompose(decided -> propose(call, decided.getKey())
                        .thenApply(enforced -> AuthEnableResponse.newBuilder()
                                .setHeader(decided.getValue())
                                .build()));
    }

    private static CompletableFuture<?> propose(EtcdCall call, AccessChange change) {
        return managers(call)
                .change(ChangeRequest.newBuilder().setChangeAccess(change).build(), TIMEOUT)
                .whenCompleteAsync(
                        (reply, failure) -> call.access()
                                .caller()
                                .auditCommand(
                                        null,
                                        call.access().action() + " " + AccessText.of(change),
                                        failure == null
                                                ? "OK"
                                                : Failures.of(failure).code().name()),
                        loop(call))
                // The change is made, so no failure from here on may be reported.
                .thenCompose(reply -> rules(call).exceptionally(failure -> AccessRules.getDefaultInstance()))
                .thenCompose(rules -> enforced(call, rules.getVersion(), TIMEOUT.toMillis()));
    }

    private static CompletableFuture<Boolean> enforced(EtcdCall call, long version, long millisLeft) {
        boolean isEnforced = call.access().client().rules().getVersion() >= version;
        if (isEnforced || millisLeft <= 0 || call.hasEnded()) {
            return CompletableFuture.completedFuture(isEnforced);
        }
        return call.pause(POLL_MILLIS).thenCompose(over -> enforced(call, version, millisLeft - POLL_MILLIS));
    }

    private static CompletableFuture<AccessRules> rules(EtcdCall call) {
        return managers(call)
                .ask(
                        Question.newBuilder()
                                .setAccess(AccessQuestion.getDefaultInstance())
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
}
