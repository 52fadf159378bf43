package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.AsyncSnapshot.Kind;
import io.ringkv.rpc.RetainOp;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AsyncSnapshotTest {
    @ParameterizedTest
    @EnumSource
    void aPinHasANewFieldOnlyIfAllServersKnowIt(Kind kind) {
        assertThat(kind.pinAt(6).build()).isEqualTo(RetainOp.getDefaultInstance());
        assertThat(kind.pinAt(7).getUndo()).isEqualTo(kind == Kind.UNDO || kind == Kind.WRITING_UNDO);
        assertThat(kind.pinAt(7).hasForMillis()).isEqualTo(kind == Kind.WRITING_UNDO);
    }
}
