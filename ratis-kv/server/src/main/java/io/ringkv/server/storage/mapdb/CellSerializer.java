package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.serializer.GroupSerializerObjectArray;

/**
 * Serializes the values of the tree: a small record inline, a big one as the {@link Long} number of its slot in
 * {@link BigRecords}. Inline records make scans and snapshots fast, but big ones would slow down every write to the
 * same node.
 */
final class CellSerializer extends GroupSerializerObjectArray<Object> {

    @Override
    public void serialize(DataOutput2 out, Object cell) throws IOException {
        if (cell instanceof Long slot) {
            out.packInt(0);
            out.packLong(slot);
        } else {
            byte[] record = (byte[]) cell;
            out.packInt(record.length + 1);
            out.write(record);
        }
    }

    @Override
    public Object deserialize(DataInput2 input, int available) throws IOException {
        int length = input.unpackInt();
        if (length == 0) {
            return input.unpackLong();
        }
        byte[] record = new byte[length - 1];
        input.readFully(record);
        return record;
    }

    @Override
    public Object valueArrayBinaryGet(DataInput2 input, int keysLength, int position) throws IOException {
        for (int i = 0; i < position; i++) {
            int length = input.unpackInt();
            if (length == 0) {
                input.unpackLong();
            } else {
                input.setPos(input.getPos() + length - 1);
            }
        }
        return deserialize(input, -1);
    }

    @Override
    public boolean isTrusted() {
        return true;
    }
}
