package io.ringkv.auth;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.ChangeKinds;
import io.ringkv.auth.rules.MethodRule;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.process.parsing.MessageBounds;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.StageRequest;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.FailureStatus;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks each call on a client port by its {@link MethodRule}, and audits administrative commands. Thread-safe. */
final class CallGuard implements ServerInterceptor {
    private final Enforcement access;

    CallGuard(Enforcement access) {
        this.access = access;
    }

    @Override
    public <Q, P> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        MethodRule rule = MethodRule.of(method);
        if (rule == MethodRule.PUBLIC) {
            return next.startCall(call, headers);
        }
        OnBehalfOf forwarded;
        PeerIdentity direct = PeerIdentity.of(call);
        PeerIdentity origin = direct.originOf(headers);
        try {
            // A node of release 0.7 adds an empty header to the calls that it forwards.
            forwarded = origin.equals(direct) ? headers.get(AuthHeaders.ON_BEHALF_OF) : null;
        } catch (IllegalArgumentException e) {
            return refuse(call, new RingKvException(ErrorCode.MALFORMED_FRAME, "A header of the call is malformed"));
        }
        Caller caller = new Caller(
                access,
                headers.get(AuthHeaders.AUTHORIZATION),
                origin,
                call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                forwarded);
        Context context = Context.current().withValue(Caller.KEY, caller);
        GuardedCall<Q, P> guarded = new GuardedCall<>(call, caller);
        return switch (rule) {
            case PUBLIC, PER_OPERATION -> Contexts.interceptCall(context, guarded, headers, next);
            case MEMBER_IF_ENCRYPTED ->
                caller.isEncrypted()
                        ? guarded.start(Requirement.MEMBER, context, headers, next)
                        : next.startCall(call, headers);
            case USER -> guarded.start(Requirement.USER, context, headers, next);
            case ADMIN -> guarded.start(Requirement.ADMIN, context, headers, next);
            case MEMBER -> guarded.start(Requirement.MEMBER, context, headers, next);
            case PEER_PORT, NOBODY -> {
                RingKvException denied =
                        new RingKvException(ErrorCode.PERMISSION_DENIED, "No rule allows " + method + " on this port");
                caller.auditRefusal(null, method, denied);
                yield refuse(call, denied);
            }
        };
    }

    static MessageBounds boundsOf(String method) {
        return switch (MethodRule.of(method)) {
            case PUBLIC, MEMBER_IF_ENCRYPTED, USER, PEER_PORT, NOBODY -> MessageBounds.SMALL;
            case PER_OPERATION, ADMIN, MEMBER -> MessageBounds.REQUEST;
        };
    }

    private abstract static class CheckedListener<Q>
            extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q>
            implements BoundedRequests.Precheck {
        CheckedListener(ServerCall.Listener<Q> service) {
            super(service);
        }
    }

    private static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, RingKvException reason) {
        StatusRuntimeException status = FailureStatus.toStatus(reason);
        call.close(status.getStatus(), Objects.requireNonNullElseGet(status.getTrailers(), Metadata::new));
        return new ServerCall.Listener<>() {};
    }

    /** Reads no request while the caller's password is being checked. */
    private static final class GuardedCall<Q, P> extends ForwardingServerCall.SimpleForwardingServerCall<Q, P> {
        private final Caller caller;
        private final CompletableFuture<?> signedIn;
        /** A stream's first message is its hello, which is answered at once so that the client does not give up. */
        private boolean awaitsHello;

        private volatile @Nullable String command;
        private volatile String concerned = "";

        GuardedCall(ServerCall<Q, P> call, Caller caller) {
            super(call);
            this.caller = caller;
            caller.leavesWhen(Context.current()::isCancelled);
            this.signedIn = caller.prepare(false);
            this.awaitsHello = !call.getMethodDescriptor().getType().clientSendsOneMessage();
        }

        @Override
        public void request(int messages) {
            if (awaitsHello || signedIn.isDone()) {
                awaitsHello = false;
                super.request(messages);
            } else {
                var unused = signedIn.thenRun(() -> super.request(messages));
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            audit(
                    status.isOk()
                            ? "OK"
                            : FailureStatus.fromStatus(status, trailers).code().name());
            super.close(status, trailers);
        }

        private synchronized void audit(String result) {
            String action = command;
            command = null;
            if (action != null) {
                caller.auditCommand(null, action, result, concerned);
            }
        }

        Listener<Q> start(Requirement requirement, Context context, Metadata headers, ServerCallHandler<Q, P> next) {
            Listener<Q> service = Contexts.interceptCall(context, this, headers, next);
            return new CheckedListener<>(service) {
                private boolean isRefused;

                /*
                 * A user's small request is parsed even without the right, so that the audit log says what it tried.
                 */
                @Override
                public void beforeParsing(int bytes) {
                    caller.require(bytes <= Limits.MAX_KEY_BYTES ? Requirement.USER : requirement, methodName());
                }

                @Override
                public void onMessage(Q request) {
                    if (isRefused) {
                        return;
                    }
                    String action = describe(request);
                    try {
                        caller.require(requirement, action);
                    } catch (RingKvException e) {
                        isRefused = true;
                        Listener<Q> unused = refuse(GuardedCall.this, e);
                        return;
                    }
                    boolean isQuery = request instanceof Question question
                            && !question.getAccess().getWithHashes();
                    concerned = keyspaceConcerned(request);
                    command = requirement == Requirement.ADMIN && !isQuery ? action : null;
                    super.onMessage(request);
                }

                @Override
                public void onHalfClose() {
                    try {
                        if (!isRefused) {
                            super.onHalfClose();
                        }
                    } catch (RingKvException rulesChanged) {
                        Listener<Q> unused = refuse(GuardedCall.this, rulesChanged);
                    }
                }

                @Override
                public void onCancel() {
                    audit(ErrorCode.OUTCOME_UNKNOWN.name());
                    super.onCancel();
                }
            };
        }

        /** The keyspace whose clients may have caused a request; empty if there is none. */
        private String keyspaceConcerned(Q request) {
            if (request instanceof ChangeRequest change) {
                return ChangeKinds.tenantOf(change.getChangeAccess());
            }
            return request instanceof Question question ? question.getAccess().getKeyspace() : "";
        }

        private String methodName() {
            return getMethodDescriptor().getFullMethodName().replace("ringkv.v1.", "");
        }

        private String describe(Q request) {
            String method = methodName();
            if (request instanceof ChangeRequest change && change.hasChangeAccess()) {
                return method + " " + AccessText.of(change.getChangeAccess());
            }

            // A StageRequest has users' values.
            return request instanceof Message message
                            && !(request instanceof StageRequest)
                            && message.getSerializedSize() <= Limits.MAX_KEY_BYTES
                    ? (method + " "
                                    + TextFormat.printer()
                                            .emittingSingleLine(true)
                                            .printToString(message))
                            .strip()
                    : method;
        }
    }
}
