package io.ringkv.store.query;

import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a query.
 *
 * @param revision the revision of the reply
 * @param body the result, or null if the code is not OK
 * @param sentence what is wrong, if the code is not OK
 */
public record QueryResult(
        ErrorCode code, long revision, @Nullable MessageLite body, String sentence) {
    public static QueryResult of(long revision, MessageLite.Builder body) {
        return new QueryResult(ErrorCode.OK, revision, body.build(), "");
    }

    static QueryResult refused(ErrorCode code, long revision, String sentence) {
        return new QueryResult(code, revision, null, sentence);
    }
}
