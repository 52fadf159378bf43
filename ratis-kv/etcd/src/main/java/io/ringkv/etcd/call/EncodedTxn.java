package io.ringkv.etcd.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import java.io.IOException;

/** Looks into a transaction that waits for admission, without the memory that its parsed form would take. Pure. */
final class EncodedTxn {
    private EncodedTxn() {}

    /** Whether no branch has a put or a deletion. The request's depth must have been checked. */
    static boolean onlyReads(byte[] request) {
        try {
            return onlyReads(CodedInputStream.newInstance(request), true);
        } catch (IOException malformed) {
            // The parser reports it.
            return false;
        }
    }

    /** @param isTxn whether the message is a TxnRequest, or else a RequestOp */
    private static boolean onlyReads(CodedInputStream in, boolean isTxn) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = WireFormat.getTagFieldNumber(tag);
            if (!isTxn
                    && (field == RequestOp.REQUEST_PUT_FIELD_NUMBER
                            || field == RequestOp.REQUEST_DELETE_RANGE_FIELD_NUMBER)) {
                return false;
            }
            boolean nests = isTxn
                    ? field == TxnRequest.SUCCESS_FIELD_NUMBER || field == TxnRequest.FAILURE_FIELD_NUMBER
                    : field == RequestOp.REQUEST_TXN_FIELD_NUMBER;
            if (nests && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int outer = in.pushLimit(in.readRawVarint32());
                if (!onlyReads(in, !isTxn)) {
                    return false;
                }
                in.popLimit(outer);
            } else if (!in.skipField(tag)) {
                return false;
            }
        }
        return true;
    }
}
