package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ResolveOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.shardlog.proto.CreateShardOp;
import io.ringkv.shardlog.proto.ExpireOp;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Requests that are wrong in themselves, wherever they are sent. */
class MalformedRequestsTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final ByteString HUGE_KEY = ByteString.copyFrom(new byte[Limits.MAX_KEY_BYTES + 1]);
    private static final ByteString HUGE_VALUE = ByteString.copyFrom(new byte[Limits.MAX_VALUE_BYTES + 1]);

    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    static Stream<Arguments> wrongWrites() {
        CompareAndSetOp cas = CompareAndSetOp.newBuilder()
                .setKey(KEY)
                .setValue(KEY)
                .setExpectedAbsent(true)
                .build();
        return Stream.of(
                refused(ErrorCode.KEY_EMPTY, "0 bytes", write(OperationType.OPERATION_TYPE_PUT, PutOp.newBuilder())),
                refused(
                        ErrorCode.KEY_TOO_LARGE,
                        "4097 bytes; the limit is 4096",
                        write(
                                OperationType.OPERATION_TYPE_PUT,
                                PutOp.newBuilder().setKey(HUGE_KEY))),
                refused(
                        ErrorCode.VALUE_TOO_LARGE,
                        "1048577 bytes; the limit is 1048576",
                        write(
                                OperationType.OPERATION_TYPE_PUT,
                                PutOp.newBuilder().setKey(KEY).setValue(HUGE_VALUE))),
                refused(
                        ErrorCode.BATCH_EMPTY,
                        "0 operations",
                        write(OperationType.OPERATION_TYPE_BATCH, BatchOp.newBuilder())),
                refused(
                        ErrorCode.BATCH_TOO_MANY_KEYS,
                        "129 operations; the limit is 128",
                        write(OperationType.OPERATION_TYPE_BATCH, batchOf(129, 1))),
                refused(
                        ErrorCode.BATCH_TOO_LARGE,
                        "the limit is 2097152",
                        write(OperationType.OPERATION_TYPE_BATCH, batchOf(3, 700_000))),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "no operation",
                        write(
                                OperationType.OPERATION_TYPE_BATCH,
                                BatchOp.newBuilder().addItems(BatchItem.getDefaultInstance()))),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "no expectation",
                        write(
                                OperationType.OPERATION_TYPE_COMPARE_AND_SET,
                                cas.toBuilder().clearExpectation())),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "no change",
                        write(
                                OperationType.OPERATION_TYPE_COMPARE_AND_SET,
                                cas.toBuilder().clearChange())),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "set to false",
                        write(
                                OperationType.OPERATION_TYPE_COMPARE_AND_SET,
                                cas.toBuilder().setExpectedAbsent(false))),
                refused(ErrorCode.INVALID_ARGUMENT, "cannot be read", put().setBody(ByteString.copyFrom(new byte[] {
                    10, 100, 1
                }))),
                refused(
                        ErrorCode.OPERATION_UNSUPPORTED,
                        "field 7",
                        put().setBody(put().getBody().concat(ByteString.copyFrom(new byte[] {7 << 3, 1})))),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "already",
                        put().setBody(put().getBody().concat(put().getBody()))));
    }

    static Stream<Arguments> wrongHeadersAndSessions() {
        return Stream.of(
                refused(ErrorCode.TIMEOUT_INVALID, "300001 ms", put().setBudgetMillis(300_001)),
                refused(ErrorCode.TIMEOUT_INVALID, "4294967295 ms", put().setBudgetMillis(-1)),
                refused(ErrorCode.INVALID_ARGUMENT, "shard number is 0", put().setShard(0)),
                refused(ErrorCode.INVALID_ARGUMENT, "incarnation is 0", put().setIncarnation(0)),
                refused(ErrorCode.OPERATION_UNSUPPORTED, "keyspace is 3", put().setKeyspace(3)),
                refused(ErrorCode.OPERATION_UNSUPPORTED, "request key", put().setRequestKey(KEY)),
                refused(ErrorCode.INVALID_ARGUMENT, "needs a session", put().setSession(0)),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "client id",
                        put().setSession(0).setClientId(KEY)),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "not all 0",
                        put().setSession(0).setClientId(ByteString.copyFrom(new byte[16]))),
                refused(ErrorCode.INVALID_ARGUMENT, "numbered from 1", put().setSequence(0)),
                refused(ErrorCode.INVALID_ARGUMENT, "floor is 3", put().setFloor(3)),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "needs the session",
                        write(
                                        OperationType.OPERATION_TYPE_RESOLVE,
                                        ResolveOp.newBuilder().setSequence(1))
                                .setSession(0)),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "no sequence to resolve",
                        write(OperationType.OPERATION_TYPE_RESOLVE, ResolveOp.newBuilder())),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "client id of 1 bytes",
                        write(
                                OperationType.OPERATION_TYPE_OPEN,
                                OpenOp.newBuilder().setClientId(KEY))));
    }

    @SuppressWarnings("AvoidValueSetter")
    static Stream<Arguments> wrongReadsAndTypes() {
        return Stream.of(
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "consistency is 3",
                        read(
                                        OperationType.OPERATION_TYPE_GET,
                                        GetOp.newBuilder().setKey(KEY))
                                .setConsistencyValue(3)),
                refused(ErrorCode.KEY_EMPTY, "0 bytes", read(OperationType.OPERATION_TYPE_GET, GetOp.newBuilder())),
                refused(
                        ErrorCode.INVALID_ARGUMENT,
                        "0 keys",
                        read(OperationType.OPERATION_TYPE_MULTI_GET, MultiGetOp.newBuilder())),
                refused(
                        ErrorCode.SCAN_LIMIT_INVALID,
                        "1001",
                        read(
                                OperationType.OPERATION_TYPE_SCAN,
                                ScanOp.newBuilder().setLimit(1001))),
                refused(
                        ErrorCode.SCAN_LIMIT_INVALID,
                        "byte limit is 1048577",
                        read(
                                OperationType.OPERATION_TYPE_SCAN,
                                ScanOp.newBuilder().setByteLimit(1048577))),
                refused(
                        ErrorCode.OPERATION_UNSUPPORTED,
                        "CREATE_SHARD, which servers send only to themselves",
                        write(OperationType.OPERATION_TYPE_CREATE_SHARD, CreateShardOp.newBuilder())),
                refused(
                        ErrorCode.OPERATION_UNSUPPORTED,
                        "EXPIRE",
                        write(OperationType.OPERATION_TYPE_EXPIRE, ExpireOp.newBuilder())),
                refused(ErrorCode.OPERATION_UNSUPPORTED, "SPLIT_BEGIN", put().setTypeValue(71)),
                refused(ErrorCode.OPERATION_UNSUPPORTED, "type is 0", put().setTypeValue(0)),
                refused(ErrorCode.OPERATION_UNSUPPORTED, "type is 999", put().setTypeValue(999)));
    }

    static Stream<Arguments> wrongIdempotentWrites() {
        return Stream.of(refused(
                ErrorCode.INVALID_ARGUMENT,
                "key digest of 16 bytes",
                write(
                        OperationType.OPERATION_TYPE_IDEMPOTENT,
                        IdempotentOp.newBuilder().setBatch(batchOf(1, 1)))));
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource({"wrongWrites", "wrongIdempotentWrites", "wrongHeadersAndSessions", "wrongReadsAndTypes"})
    void refusesWhatIsWrongInItselfAndNamesIt(ErrorCode code, String words, Request request) {
        TestStream stream = frontend.stream();

        stream.send(request);
        Reply reply = stream.awaitReply();

        assertRefused(reply, code);
        assertThat(reply.getMessage()).startsWith(code.name() + ": ").contains(words);
        assertThat(frontend.replica.undecided()).isZero();
        assertThat(frontend.execute(request))
                .as("the unary call")
                .isEqualTo(reply.toBuilder().clearLoad().build());
    }

    private static void assertRefused(Reply reply, ErrorCode code) {
        assertThat(ErrorCode.ofNumber(reply.getCode())).as("code of %s", reply).isEqualTo(code);
        assertThat(reply.getNotProposed()).as("not proposed").isTrue();
        assertThat(reply.getMessage()).startsWith(code.name() + ": ");
    }

    private static Arguments refused(ErrorCode code, String words, Request.Builder request) {
        return Arguments.of(code, words, request.build());
    }

    private static Request.Builder write(OperationType type, MessageLite.Builder body) {
        return request(1, type, body.build()).setSession(5).setSequence(1);
    }

    private static Request.Builder read(OperationType type, MessageLite.Builder body) {
        return request(1, type, body.build());
    }

    private static Request.Builder put() {
        return put("k".getBytes(StandardCharsets.UTF_8));
    }

    private static Request.Builder put(byte[] key) {
        return write(OperationType.OPERATION_TYPE_PUT, PutOp.newBuilder().setKey(ByteString.copyFrom(key)));
    }

    private static BatchOp.Builder batchOf(int items, int valueBytes) {
        BatchOp.Builder batch = BatchOp.newBuilder();
        PutOp put = PutOp.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        for (int i = 0; i < items; i++) {
            batch.addItems(BatchItem.newBuilder().setPut(put));
        }
        return batch;
    }
}
