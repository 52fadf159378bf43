package io.ringkv.raft.transfer;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.LogStateMachine;
import io.ringkv.raft.division.RatisStateMachine;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.StagedSnapshot;
import io.ringkv.rpc.SnapshotOffer;
import io.ringkv.rpc.UploadReply;
import io.ringkv.rpc.UploadRequest;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the snapshots that {@link SnapshotUpload} sends to this process, a few at a time and one chunk of each in
 * the heap. Ratis sees nothing of an upload, so the member answers heartbeats and votes while it writes and verifies
 * the files. As an interceptor, this class lets Ratis install only an upload that was verified. Thread-safe.
 */
public final class SnapshotReceiver implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);
    private static final String SERVICE = "ringkv.v1.SnapshotUpload";

    /** Described by hand, because the Raft port runs on Ratis' relocated copy of gRPC. */
    public static final MethodDescriptor<UploadRequest, UploadReply> UPLOAD = MethodDescriptor.newBuilder(
                    new Marshaller<>(UploadRequest.parser()), new Marshaller<>(UploadReply.parser()))
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Upload"))
            .build();

    private record Marshaller<T extends MessageLite>(Parser<T> parser) implements MethodDescriptor.Marshaller<T> {
        @Override
        public InputStream stream(T message) {
            return message.toByteString().newInput();
        }

        @Override
        public T parse(InputStream bytes) {
            try {
                return parser.parseFrom(bytes.readAllBytes());
            } catch (IOException e) {
                throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
            }
        }
    }

    private final RaftServer server;
    private final TransferTurns turns = TransferTurns.ofReceiver();

    public SnapshotReceiver(RaftServer server) {
        this.server = server;
    }

    public ServerServiceDefinition service() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(UPLOAD, (call, headers) -> {
                    call.sendHeaders(new Metadata());
                    call.request(1);
                    return new UploadCall(call);
                })
                .build();
    }

    private static StagedSnapshot stagedOf(RaftServer.Division division) {
        return ((LogStateMachine) division.getStateMachine()).stagedSnapshot();
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        ServerCall.Listener<Q> ratis = next.startCall(call, headers);
        if (!call.getMethodDescriptor()
                .getFullMethodName()
                .equals(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName())) {
            return ratis;
        }
        return new SimpleForwardingServerCallListener<>(ratis) {
            @Override
            public void onMessage(Q message) {
                InstallSnapshotRequestProto request = (InstallSnapshotRequestProto) message;
                if (!request.getSnapshotChunk().getRequestId().equals(SnapshotDirectory.UPLOAD_ID)) {
                    super.onMessage(message);
                    return;
                }
                try {
                    install(request, () -> super.onMessage(message));
                } catch (IOException e) {
                    call.close(Status.FAILED_PRECONDITION.withDescription(e.getMessage()), new Metadata());
                }
            }
        };
    }

    private void install(InstallSnapshotRequestProto request, Runnable ratis) throws IOException {
        StagedSnapshot staged = stagedOf(server.getDivision(
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId())));
        TermIndexProto last = request.getSnapshotChunk().getTermIndex();
        if (!staged.beginInstall(new LogPosition(last.getTerm(), last.getIndex()))) {
            throw new IOException("no verified snapshot at index " + last.getIndex() + " has been uploaded");
        }
        try {
            ratis.run();
        } finally {
            staged.endInstall();
        }
    }

    /** gRPC calls the methods one at a time, on threads that may block. */
    private final class UploadCall extends ServerCall.Listener<UploadRequest> {
        private final ServerCall<UploadRequest, UploadReply> call;
        private RaftServer.@Nullable Division division;
        private StagedSnapshot.@Nullable Upload upload;
        private boolean hasTurn;
        private boolean isClosed;

        UploadCall(ServerCall<UploadRequest, UploadReply> call) {
            this.call = call;
        }

        @Override
        public void onMessage(UploadRequest request) {
            if (isClosed) {
                return;
            }
            try {
                if (division == null && request.hasOffer()) {
                    answer(request.getOffer());
                } else if (division == null || upload == null || !request.hasData()) {
                    throw new IOException("expected one offer, and data after it was accepted");
                } else if (!division.getInfo().isAlive()) {
                    throw new IOException("the replica was closed");
                } else {
                    upload.write(request.getData().asReadOnlyByteBuffer());
                }
                if (division != null && upload != null && upload.isComplete()) {
                    verify(division, upload);
                }
                call.request(1);
            } catch (IOException | RuntimeException e) {
                close(Status.ABORTED.withDescription(e.getMessage()));
            }
        }

        private void answer(SnapshotOffer offer) throws IOException {
            if (offer.getReceiver() != RaftIds.member(server.getId())) {
                throw new IOException("the request is addressed to another member");
            }
            RaftServer.Division addressed = server.getDivision(
                    RaftGroupId.valueOf(ByteString.copyFrom(offer.getGroup().toByteArray())));
            if (offer.getLeaderTerm() < addressed.getInfo().getCurrentTerm()) {
                throw new IOException("the leader of term " + offer.getLeaderTerm() + " has been replaced");
            }
            division = addressed;
            StagedSnapshot staged = stagedOf(addressed);
            TransferTurns.Claim claim =
                    new TransferTurns.Claim(offer.getSpareVoters(), offer.getResumes(), offer.getOverdue());
            if (offer.getFilesCount() == 0) {
                call.sendMessage(staged.state());
                return;
            }
            if (turns.tryStart(addressed, claim)) {
                hasTurn = true;
                upload = staged.begin(offer);
            }
            call.sendMessage(
                    upload == null
                            ? UploadReply.newBuilder()
                                    .setState(UploadReply.State.BUSY)
                                    .build()
                            : UploadReply.newBuilder()
                                    .setState(UploadReply.State.ACCEPTED)
                                    .addAllPresentBytes(upload.presentBytes())
                                    .build());
        }

        private void verify(RaftServer.Division receiver, StagedSnapshot.Upload complete) {
            try {
                complete.verify(((RatisStateMachine) receiver.getStateMachine())::checkUploaded);
            } catch (IOException | RuntimeException e) {
                LOG.error("event=snapshot-refused member={} why=\"{}\"", receiver.getMemberId(), e.getMessage());
                close(Status.DATA_LOSS.withDescription("the received snapshot is damaged: " + e.getMessage()));
                return;
            }
            end();
            call.sendMessage(stagedOf(receiver).state());
            close(Status.OK);
        }

        private void close(Status status) {
            end();
            if (!isClosed) {
                isClosed = true;
                call.close(status, new Metadata());
            }
        }

        /** An upload that replaces this one inherits the group's turn. */
        private void end() {
            if (hasTurn && division != null && stagedOf(division).end(upload)) {
                turns.end(division);
            }
            hasTurn = false;
        }

        @Override
        public void onHalfClose() {
            close(Status.OK);
        }

        @Override
        public void onCancel() {
            end();
        }
    }
}
