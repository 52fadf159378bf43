package io.ringkv.common.collect;

import com.google.common.collect.AbstractIterator;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted map whose changed copies share all other entries with it. A change takes logarithmic time, and
 * two related versions are compared without visiting what they share. It is an AVL tree.
 */
public final class PersistentMap<K, V> extends AbstractMap<K, V> {
    private final Comparator<? super K> order;
    private final @Nullable Node<K, V> root;
    private final int size;

    private static final class Node<K, V> {
        final @Nullable Node<K, V> left;
        final K key;
        final V value;
        final @Nullable Node<K, V> right;
        final int height;

        Node(@Nullable Node<K, V> left, K key, V value, @Nullable Node<K, V> right) {
            this.left = left;
            this.key = key;
            this.value = value;
            this.right = right;
            this.height = 1 + Math.max(heightOf(left), heightOf(right));
        }

        @SuppressWarnings("ReferenceEquality") // an unchanged subtree must stay shared
        Node<K, V> over(@Nullable Node<K, V> newLeft, @Nullable Node<K, V> newRight) {
            return newLeft == left && newRight == right ? this : new Node<>(newLeft, key, value, newRight);
        }
    }

    /** Receives a key whose value differs between two maps. Null stands for no value. */
    public interface Difference<K, V> {
        void accept(K key, @Nullable V before, @Nullable V after);
    }

    /** Creates an empty map. */
    public PersistentMap(Comparator<? super K> order) {
        this(order, null, 0);
    }

    private PersistentMap(Comparator<? super K> order, @Nullable Node<K, V> root, int size) {
        this.order = order;
        this.root = root;
        this.size = size;
    }

    @Override
    @SuppressWarnings("unchecked") // as in TreeMap, a key of another type fails in the comparator
    public @Nullable V get(@Nullable Object key) {
        return key == null ? null : find(root, (K) key);
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return get(key) != null;
    }

    private @Nullable V find(@Nullable Node<K, V> top, K key) {
        for (Node<K, V> node = top; node != null; ) {
            int side = order.compare(key, node.key);
            if (side == 0) {
                return node.value;
            }
            node = side < 0 ? node.left : node.right;
        }
        return null;
    }

    /** Returns a copy in which the key has this value, or with null is absent. */
    public PersistentMap<K, V> with(K key, @Nullable V value) {
        int growth = (value == null ? 0 : 1) - (containsKey(key) ? 1 : 0);
        return new PersistentMap<>(order, with(root, key, value), size + growth);
    }

    private @Nullable Node<K, V> with(@Nullable Node<K, V> node, K key, @Nullable V value) {
        if (node == null) {
            return value == null ? null : new Node<>(null, key, value, null);
        }
        int side = order.compare(key, node.key);
        if (side != 0) {
            return side < 0
                    ? balanced(with(node.left, key, value), node, node.right)
                    : balanced(node.left, node, with(node.right, key, value));
        } else if (value != null) {
            return new Node<>(node.left, key, value, node.right);
        } else if (node.right == null) {
            return node.left;
        }
        Node<K, V> next = node.right;
        while (next.left != null) {
            next = next.left;
        }
        return balanced(node.left, next, with(node.right, next.key, null));
    }

    private Node<K, V> balanced(@Nullable Node<K, V> left, Node<K, V> top, @Nullable Node<K, V> right) {
        if (left != null && left.height > heightOf(right) + 1) {
            Node<K, V> inner = left.right;
            return inner == null || inner.height <= heightOf(left.left)
                    ? left.over(left.left, top.over(inner, right))
                    : inner.over(left.over(left.left, inner.left), top.over(inner.right, right));
        } else if (right != null && right.height > heightOf(left) + 1) {
            Node<K, V> inner = right.left;
            return inner == null || inner.height <= heightOf(right.right)
                    ? right.over(top.over(left, inner), right.right)
                    : inner.over(top.over(left, inner.left), right.over(inner.right, right.right));
        }
        return top.over(left, right);
    }

    private static int heightOf(@Nullable Node<?, ?> node) {
        return node == null ? 0 : node.height;
    }

    /** Visits, in key order, the keys whose values are not equal to those in an earlier map. */
    public void changesSince(PersistentMap<K, V> earlier, Difference<K, V> visitor) {
        compare(earlier.root, root, visitor);
    }

    @SuppressWarnings("ReferenceEquality") // skips the shared subtrees
    private void compare(@Nullable Node<K, V> before, @Nullable Node<K, V> after, Difference<K, V> visitor) {
        Node<K, V> top = after != null ? after : before;
        if (top == null || before == after) {
            return;
        }
        compare(beside(before, top.key, -1), beside(after, top.key, -1), visitor);
        V old = find(before, top.key);
        V present = find(after, top.key);
        if (!Objects.equals(old, present)) {
            visitor.accept(top.key, old, present);
        }
        compare(beside(before, top.key, 1), beside(after, top.key, 1), visitor);
    }

    /** The entries below a key if the sign is negative, and otherwise those above it. The result is not balanced. */
    private @Nullable Node<K, V> beside(@Nullable Node<K, V> node, K key, int sign) {
        if (node == null) {
            return null;
        }
        int side = Integer.signum(order.compare(node.key, key));
        if (side != sign) {
            Node<K, V> outer = sign < 0 ? node.left : node.right;
            return side == 0 ? outer : beside(outer, key, sign);
        }
        return sign < 0
                ? node.over(node.left, beside(node.right, key, sign))
                : node.over(beside(node.left, key, sign), node.right);
    }

    @Override
    public Set<Map.Entry<K, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return size;
            }

            @Override
            public Iterator<Map.Entry<K, V>> iterator() {
                return new InOrder();
            }
        };
    }

    private final class InOrder extends AbstractIterator<Map.Entry<K, V>> {
        private final Deque<Node<K, V>> path = new ArrayDeque<>();
        private @Nullable Node<K, V> subtree = root;

        @Override
        protected Map.@Nullable Entry<K, V> computeNext() {
            for (; subtree != null; subtree = subtree.left) {
                path.push(subtree);
            }
            Node<K, V> next = path.poll();
            if (next == null) {
                return endOfData();
            }
            subtree = next.right;
            return Map.entry(next.key, next.value);
        }
    }
}
