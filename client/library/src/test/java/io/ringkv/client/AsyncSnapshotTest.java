package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.AsyncSnapshot.Kind;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AsyncSnapshotTest {
    @ParameterizedTest
    @EnumSource
    void onlyThePinOfAWritingUndoOutlastsItsClient(Kind kind) {
        assertThat(kind.pin().getUndo()).isEqualTo(kind == Kind.UNDO || kind == Kind.WRITING_UNDO);
        assertThat(kind.pin().hasForMillis()).isEqualTo(kind == Kind.WRITING_UNDO);
    }
}
