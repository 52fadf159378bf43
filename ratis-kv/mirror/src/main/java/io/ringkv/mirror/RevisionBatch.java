package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.MirrorStep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the changes of a source into whole, consecutive revisions. */
public final class RevisionBatch {
    static final int BYTES = 256 << 10;

    private final List<MirrorStep.Revision> whole = new ArrayList<>();
    private final Map<ByteString, Entry> open = new LinkedHashMap<>();
    private long taken;
    private long through;
    private long bytes;

    public RevisionBatch(long after) {
        taken = after;
        through = after;
    }

    /** The last revision that {@link #take} has returned. */
    public long taken() {
        return taken;
    }

    public boolean wantsMore(long wanted) {
        return whole.isEmpty() || (through < wanted && bytes < BYTES);
    }

    /** etcd lets some transactions change a key twice. A keyspace keeps only the result. */
    public void add(Entry change) {
        if (change.getModRevision() != through + 1) {
            endAt(change.getModRevision() - 1);
        }
        open.put(change.getKey(), change);
    }

    /** Notes that all changes up to this revision were added. */
    public void endAt(long revision) {
        if (revision > through && !open.isEmpty()) {
            whole.add(MirrorStep.Revision.newBuilder()
                    .setNumber(++through)
                    .addAllChanges(open.values())
                    .build());
            bytes += whole.get(whole.size() - 1).getSerializedSize();
            open.clear();
        }
        if (revision != through) {
            throw new DivergedException("The source has no events of revision " + (through + 1));
        }
    }

    public List<MirrorStep.Revision> take() {
        List<MirrorStep.Revision> revisions = List.copyOf(whole);
        whole.clear();
        bytes = 0;
        taken = through;
        return revisions;
    }
}
