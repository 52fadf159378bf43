package io.ringkv.etcd.call;

import com.google.protobuf.Message;
import com.ibm.etcd.api.KeyValue;

/**
 * Marks the place of a list of keys in the outline of a large reply. It is a key with a negative version, which no
 * stored key has.
 */
public final class Gap {
    private Gap() {}

    /** The gap for keys of this encoded size, with the tag and length of each */
    public static KeyValue of(long bytes) {
        return KeyValue.newBuilder().setVersion(-bytes).build();
    }

    /** The size of the missing keys; 0 if the message is no gap. */
    public static long bytesOf(Message message) {
        return message instanceof KeyValue key && key.getVersion() < 0 ? -key.getVersion() : 0;
    }
}
