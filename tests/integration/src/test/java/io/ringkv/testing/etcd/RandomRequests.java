package io.ringkv.testing.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseLeasesRequest;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Generates requests on so few keys, values and leases that they often meet. Some are invalid. Used by one thread.
 *
 * <p>It leaves out what etcd 3.4 answers by accident; each such place has a comment.
 */
final class RandomRequests {
    /** In order. Beyond twelve keys, etcd's sort would not be stable. */
    static final List<ByteString> KEYS = bytes("\0", "a", "a\0", "a/1", "a/2", "b", "{x}1", "{y}1", "\200", "\377\377");

    /** As the end of a range, it selects all keys from the first one on. */
    static final ByteString NO_END = KEYS.get(0);

    private static final List<ByteString> VALUES = bytes("", "1", "10", "2", "\377");
    private static final List<Long> LEASES = List.of(1L, 2L, -3L, Long.MAX_VALUE);
    private static final int MAX_OPERATIONS = 128;

    private final SplittableRandom random;
    private final LongSupplier currentRevision;

    RandomRequests(long seed, LongSupplier currentRevision) {
        this.random = new SplittableRandom(seed);
        this.currentRevision = currentRevision;
    }

    private static List<ByteString> bytes(String... texts) {
        return Stream.of(texts)
                .map(text -> ByteString.copyFrom(text, StandardCharsets.ISO_8859_1))
                .toList();
    }

    /** A request of the KV or Lease service, other than a compaction. */
    Message next() {
        return switch (random.nextInt(16)) {
            case 0, 1, 2 -> range();
            case 3, 4, 5, 6, 7 -> put();
            case 8 -> delete(end());
            case 9, 10 -> lease();
            default -> oneIn(40) ? longTransaction() : transaction(2, true);
        };
    }

    CompactionRequest compaction() {
        return CompactionRequest.newBuilder()
                .setRevision(revision(60))
                .setPhysical(oneIn(2))
                .build();
    }

    /** A watch of at least one of the keys, or of an empty range, that starts at most two revisions ahead. */
    WatchCreateRequest watch(long compacted) {
        long start = oneIn(3) ? 0 : revision(60);
        WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder()
                .setKey(any(KEYS))
                .setRangeEnd(end())
                // etcd loses the deletions and former values of the compacted revision itself.
                .setStartRevision(start == compacted ? 0 : start)
                .setPrevKv(oneIn(2))
                .setWatchId(oneIn(2) ? 0 : random.nextInt(1, 8));
        if (oneIn(3)) {
            watch.addFiltersValue(random.nextInt(2));
        }
        return watch.build();
    }

    private RangeRequest range() {
        RangeRequest.Builder range = RangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(oneIn(3) ? NO_END : end())
                .setLimit(oneIn(2) ? 0 : random.nextInt(-1, 5))
                .setRevision(oneIn(4) ? revision(40) : oneIn(10) ? -1 : 0)
                .setSerializable(oneIn(5))
                .setKeysOnly(oneIn(5))
                .setCountOnly(oneIn(8))
                .setMinModRevision(filter())
                .setMaxModRevision(filter())
                .setMinCreateRevision(filter())
                .setMaxCreateRevision(filter());
        if (oneIn(2)) {

            range.setSortTargetValue(random.nextInt(5)).setSortOrderValue(random.nextInt(3));
        }
        return range.build();
    }

    private long filter() {
        return oneIn(10) ? revision(15) : 0;
    }

    private PutRequest put() {
        boolean keepsValue = oneIn(15);
        return PutRequest.newBuilder()
                .setKey(key())
                .setValue(keepsValue && !oneIn(5) ? ByteString.EMPTY : any(VALUES))
                .setLease(oneIn(3) ? any(LEASES) : 0)
                .setPrevKv(oneIn(2))
                .setIgnoreValue(keepsValue)
                .setIgnoreLease(oneIn(15))
                .build();
    }

    private DeleteRangeRequest delete(ByteString end) {
        return DeleteRangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(end)
                .setPrevKv(oneIn(2))
                .build();
    }

    private TxnRequest transaction(int depth, boolean mayDelete) {
        return TxnRequest.newBuilder()
                .addAllCompare(upTo(2, this::compare))
                .addAllSuccess(branch(depth + 2, depth, mayDelete))
                .addAllFailure(branch(depth + 1, depth, mayDelete))
                .build();
    }

    /** Its two levels together have about as many operations as are allowed. */
    private TxnRequest longTransaction() {
        int compares = random.nextInt(MAX_OPERATIONS - 3, MAX_OPERATIONS + 2);
        return TxnRequest.newBuilder()
                .addAllCompare(Collections.nCopies(compares, compare()))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(transaction(0, true)))
                .build();
    }

    /**
     * etcd does not notice that a put overlaps a delete without an end, or one in a later nested transaction. RingKV
     * refuses both, so a branch has no such deletes.
     */
    private List<RequestOp> branch(int maxLength, int depth, boolean mayDelete) {
        List<RequestOp> branch = new ArrayList<>();
        for (int left = random.nextInt(maxLength + 1); left > 0; left--) {
            RequestOp.Builder operation = RequestOp.newBuilder();
            switch (random.nextInt(mayDelete ? 0 : 1, depth > 0 ? 8 : 7)) {
                case 0 ->
                    operation.setRequestDeleteRange(
                            delete(oneIn(2) ? ByteString.EMPTY : any(KEYS.subList(1, KEYS.size()))));
                case 1, 2, 3 -> operation.setRequestRange(range());
                case 4, 5, 6 -> operation.setRequestPut(put());
                default ->
                    operation.setRequestTxn(
                            transaction(depth - 1, mayDelete && branch.stream().noneMatch(RequestOp::hasRequestTxn)));
            }
            branch.add(operation.build());
        }
        return branch;
    }

    private Compare compare() {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(key())
                .setRangeEnd(oneIn(2) ? end() : ByteString.EMPTY)
                .setResultValue(random.nextInt(4))
                .setTargetValue(random.nextInt(5));
        // An operand of another target counts as zero or empty.
        switch (oneIn(5) ? random.nextInt(5) : compare.getTargetValue()) {
            case Compare.CompareTarget.VERSION_VALUE -> compare.setVersion(random.nextInt(-1, 4));
            case Compare.CompareTarget.CREATE_VALUE -> compare.setCreateRevision(revision(15));
            case Compare.CompareTarget.MOD_VALUE -> compare.setModRevision(revision(8));
            case Compare.CompareTarget.LEASE_VALUE -> compare.setLease(any(LEASES));
            default -> compare.setValue(any(VALUES));
        }
        return compare.build();
    }

    /** No lease expires during a test. */
    private Message lease() {
        long id = any(LEASES);
        return switch (random.nextInt(12)) {
            case 0, 1 -> LeaseRevokeRequest.newBuilder().setID(id).build();
            case 2, 3 ->
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(!oneIn(4)).build();
            case 4 -> LeaseKeepAliveRequest.newBuilder().setID(id).build();
            case 5 -> LeaseLeasesRequest.getDefaultInstance();
            default ->
                LeaseGrantRequest.newBuilder()
                        .setID(id)
                        .setTTL(oneIn(10) ? 9_000_000_001L : 100_000L * random.nextInt(1, 100))
                        .build();
        };
    }

    private long revision(int maxAge) {
        return Math.max(1, currentRevision.getAsLong() + random.nextInt(-maxAge, 3));
    }

    private ByteString key() {
        return oneIn(100) ? ByteString.EMPTY : any(KEYS);
    }

    private ByteString end() {
        return oneIn(3) ? ByteString.EMPTY : any(oneIn(2) ? KEYS : KEYS.subList(KEYS.size() / 2, KEYS.size()));
    }

    private <T> List<T> upTo(int count, Supplier<T> element) {
        return Stream.generate(element).limit(random.nextInt(count + 1)).toList();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }
}
