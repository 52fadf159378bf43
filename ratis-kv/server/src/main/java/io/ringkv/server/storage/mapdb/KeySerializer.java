package io.ringkv.server.storage.mapdb;

import java.util.Arrays;
import java.util.Comparator;
import org.mapdb.serializer.SerializerByteArray;

/** Serializes the keys of the tree in MapDB's byte array format, and orders them as unsigned bytes. */
final class KeySerializer extends SerializerByteArray {

    @Override
    public int compare(byte[] first, byte[] second) {
        return Arrays.compareUnsigned(first, second);
    }

    @Override
    public int valueArraySearch(Object keys, byte[] key) {
        return Arrays.binarySearch((byte[][]) keys, key, Arrays::compareUnsigned);
    }

    @Override
    @SuppressWarnings("rawtypes") // As declared by MapDB.
    public int valueArraySearch(Object keys, byte[] key, Comparator comparator) {
        return valueArraySearch(keys, key);
    }
}
