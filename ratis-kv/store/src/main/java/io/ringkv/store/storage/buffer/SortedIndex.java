package io.ringkv.store.storage.buffer;

import java.util.ArrayList;
import java.util.List;

/**
 * Addresses of arena entries in key order: a list of small sorted blocks, none of them empty. It needs at most 9 bytes
 * for each key that was ever added. Not thread-safe.
 */
final class SortedIndex {

    private static final int BLOCK_ENTRIES = 128;

    private final EntryArena arena;
    private final List<Block> blocks = new ArrayList<>();

    /** Counts insertions and removals, which invalidate the positions of iterators. */
    private long changes;

    SortedIndex(EntryArena arena) {
        this.arena = arena;
    }

    /** Adds the entry of a key, or replaces it. */
    void put(byte[] key, int address) {
        if (blocks.isEmpty()) {
            blocks.add(new Block());
        }
        int number = blockOf(key);
        Block block = blocks.get(number);
        int found = search(block, key);
        if (found >= 0) {
            block.addresses[found] = address;
            return;
        }
        int at = -found - 1;
        System.arraycopy(block.addresses, at, block.addresses, at + 1, block.size - at);
        block.addresses[at] = address;
        block.size++;
        changes++;
        if (block.size == BLOCK_ENTRIES) {
            Block upper = new Block();
            upper.size = BLOCK_ENTRIES / 2;
            block.size -= upper.size;
            System.arraycopy(block.addresses, block.size, upper.addresses, 0, upper.size);
            blocks.add(number + 1, upper);
        }
    }

    /** Removes a key that is in the index. */
    void remove(byte[] key) {
        int number = blockOf(key);
        Block block = blocks.get(number);
        int at = search(block, key);
        block.size--;
        System.arraycopy(block.addresses, at + 1, block.addresses, at, block.size - at);
        changes++;
        if (block.size == 0) {
            blocks.remove(number);
        }
    }

    /** The last block that starts at or before the key, or else the first. */
    private int blockOf(byte[] key) {
        int low = 0;
        int high = blocks.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (arena.compareKey(blocks.get(middle).addresses[0], key) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The result is that of {@link java.util.Arrays#binarySearch}. */
    private int search(Block block, byte[] key) {
        int low = 0;
        int high = block.size - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = arena.compareKey(block.addresses[middle], key);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }

    private static final class Block {
        final int[] addresses = new int[BLOCK_ENTRIES];
        int size;
    }

    /** Iterates in key order. The index may change between two steps. */
    final class Iterator {
        private final byte[] from;
        private int last = EntryArena.NONE;
        private long seenChanges = -1;
        private int number;
        private int at;

        /** Starts before the first key at or after {@code from}. */
        Iterator(byte[] from) {
            this.from = from;
        }

        /** The address of the next entry, or {@link EntryArena#NONE}. */
        int next() {
            if (seenChanges != changes && !blocks.isEmpty()) {
                seek(true);
            }
            if (number < blocks.size() && at == blocks.get(number).size) {
                number++;
                at = 0;
            }
            if (number >= blocks.size()) {
                return EntryArena.NONE;
            }
            last = blocks.get(number).addresses[at++];
            return last;
        }

        /** Like {@link #next}, but moves down through the keys below {@code from}. An iterator keeps its direction. */
        int previous() {
            if (blocks.isEmpty()) {
                return EntryArena.NONE;
            }
            if (seenChanges != changes) {
                seek(false);
            }
            if (at == 0 && number > 0) {
                at = blocks.get(--number).size;
            }
            if (at == 0) {
                return EntryArena.NONE;
            }
            last = blocks.get(number).addresses[--at];
            return last;
        }

        private void seek(boolean ascends) {
            boolean started = last != EntryArena.NONE;
            byte[] key = started ? arena.key(last) : from;
            number = blockOf(key);
            int found = search(blocks.get(number), key);
            at = found < 0 ? -found - 1 : found + (started && ascends ? 1 : 0);
            seenChanges = changes;
        }
    }
}
