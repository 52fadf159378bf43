package io.ringkv.server.frontend.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.SpanCheck;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestKeysTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "small, 0, 60000, 1900, 4000",
        "applied after its client gave up, 0, 60000, -500, 4000",
        "large, 0, 60000, 50000, 50000",
        "large with a scan, 1, 60000, 50000, 4000",
        "short timeout, 0, 1000, 900, 1000",
        "release 0.2, 0, 0, 1900, 0"
    })
    void aPartOutlastsTheDeadlineOfItsPrepareOnlyBriefly(
            String kind, int spans, long asked, long budgetLeft, long expected) {
        PrepareOp prepare = PrepareOp.newBuilder()
                .addAllSpans(Collections.nCopies(spans, SpanCheck.getDefaultInstance()))
                .build();

        assertThat(RequestKeys.partHoldMillis(prepare, asked, budgetLeft))
                .as(kind)
                .isEqualTo(expected);
    }
}
