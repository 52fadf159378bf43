package io.ringkv.shard.write;

import io.ringkv.common.wire.Opcode;
import io.ringkv.shardlog.MalformedBytesException;
import io.ringkv.shardlog.OperationCursor;

/** Iterates over the items of a batch in place. Reusable; not thread-safe. */
public final class BatchItems {

    private final FieldCursor batch = new FieldCursor();
    private final FieldCursor item = new FieldCursor();
    private int index = -1;
    private Opcode type = Opcode.PUT;
    private int offset;
    private int length;

    /** Starts before the first item of the current operation. */
    public void reset(OperationCursor operation) {
        batch.reset(operation.array(), operation.bodyOffset(), operation.bodyLength());
        index = -1;
    }

    /**
     * Moves to the next item.
     *
     * @return false at the end
     * @throws MalformedBytesException if the bytes are not a batch
     */
    public boolean next() {
        for (int field = batch.next(); field != 0; field = batch.next()) {
            if (field == 1) {
                index++;
                batch.expectDelimited();
                readItem();
                return true;
            }
        }
        return false;
    }

    private void readItem() {
        boolean found = false;
        item.reset(batch.array(), batch.offset(), batch.length());
        for (int field = item.next(); field != 0; field = item.next()) {
            // Fields 1 to 4 of BatchItem are the operations with these very type numbers. As in every oneof, the last
            // counts.
            if (field <= Opcode.INCREMENT.number()) {
                item.expectDelimited();
                Opcode known = Opcode.inLog(field);
                type = known == null ? type : known;
                offset = item.offset();
                length = item.length();
                found = true;
            }
        }
        if (!found) {
            throw new MalformedBytesException("batch item " + index + " holds no operation");
        }
    }

    /** Place of the item in the batch; -1 before the first. */
    int index() {
        return index;
    }

    public Opcode type() {
        return type;
    }

    public int offset() {
        return offset;
    }

    public int length() {
        return length;
    }
}
