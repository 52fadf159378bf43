package io.ringkv.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import com.ibm.etcd.api.TxnRequest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EncodedTxnTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            true  | compare { key: 'k' value: 'v' }
            true  | success { request_range { key: 'k' } } failure { request_txn { success { request_range { } } } }
            false | success { request_range { key: 'k' } } success { request_put { } }
            false | success { request_txn { } } failure { request_delete_range { key: 'k' } }
            false | failure { request_txn { success { request_txn { failure { request_put { key: 'k' } } } } } }
            """)
    void findsAWriteInAnyBranch(boolean onlyReads, String txn) throws Exception {
        assertThat(EncodedTxn.onlyReads(TextFormat.parse(txn, TxnRequest.class).toByteArray()))
                .isEqualTo(onlyReads);
    }
}
