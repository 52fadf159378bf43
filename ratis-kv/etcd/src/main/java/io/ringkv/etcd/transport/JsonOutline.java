package io.ringkv.etcd.transport;

import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;

/** Like {@link ProtobufOutline}, for JSON. */
final class JsonOutline {
    private static final Splitter AT_GAPS = Splitter.onPattern("\\{\"version\":\"-[0-9]+\"}");

    private final Iterator<String> aroundGaps;

    JsonOutline(Message outline) {
        aroundGaps = AT_GAPS.split(new String(JsonMessages.print(outline, false), StandardCharsets.UTF_8))
                .iterator();
    }

    byte[] part(RangeResponse keys, boolean beginsGap) {
        byte[] lead = (beginsGap ? aroundGaps.next() : ",").getBytes(StandardCharsets.UTF_8);
        byte[] object = JsonMessages.print(keys, false);
        int length = object.length - "{'kvs':[]}".length();
        return ByteBuffer.allocate(lead.length + length)
                .put(lead)
                .put(object, "{'kvs':[".length(), length)
                .array();
    }

    byte[] end() {
        return aroundGaps.next().getBytes(StandardCharsets.UTF_8);
    }
}
