package io.ringkv.server.frontend.access;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Rights;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import org.jspecify.annotations.Nullable;

/** Applies {@link OperationRules} to the caller of a request, and audits refusals. Thread-safe. */
public final class RequestAccess {

    private RequestAccess() {}

    /**
     * The rights of the request's sender now.
     *
     * @param caller null on a port without access control
     * @throws RingKvException as {@link Caller#rights}
     */
    public static Rights signIn(@Nullable Caller caller, OperationType type, RequestHeader request) {
        if (caller == null) {
            return Rights.UNCHECKED;
        }
        try {
            return caller.rights(request.onBehalfOf);
        } catch (RingKvException e) {
            caller.auditRefusal(request.onBehalfOf, MessageBody.nameOf(type), e);
            throw e;
        }
    }

    /** Fails with PERMISSION_DENIED unless the rights allow the operation. */
    public static void check(
            @Nullable Caller caller, Rights rights, OperationType type, RequestHeader request, OperationBody body) {
        String missing = OperationRules.missing(rights, type, request, body);
        if (missing != null) {
            String name = MessageBody.nameOf(type);
            RingKvException denied = rights.denied(missing, name);
            if (caller != null) {
                caller.auditRefusal(request.onBehalfOf, name + " without " + missing, denied);
            }
            throw denied;
        }
        if (caller != null && body.parsed() != null) {
            Message message = body.parsed().message();
            if (message instanceof RetainOp retain && retain.hasSettings()) {
                String settings = TextFormat.printer().emittingSingleLine(true).printToString(retain.getSettings());
                caller.auditCommand(
                        request.onBehalfOf,
                        "set history of shard " + request.shard + ": " + settings.strip(),
                        "ALLOWED");
            } else if (message instanceof KeyspaceAdminOp admin
                    && !admin.hasLoad()
                    && !admin.hasPin()
                    && !admin.getMirror().hasBeat()
                    && !KeyspaceMirrors.carriesData(admin.getMirror())) {
                caller.auditCommand(
                        request.onBehalfOf,
                        "keyspace " + admin.getName() + ": "
                                + (admin.hasMirror()
                                        ? "MIRROR " + admin.getMirror().getStepCase()
                                        : admin.getChangeCase()),
                        "ALLOWED",
                        admin.hasRaise() || admin.hasDisarm() ? admin.getName() : "");
            } else if (type == OperationType.OPERATION_TYPE_CUT
                    && !rights.user().isEmpty()) {
                caller.auditCommand(request.onBehalfOf, "cut shard " + request.shard, "ALLOWED");
            }
        }
    }
}
