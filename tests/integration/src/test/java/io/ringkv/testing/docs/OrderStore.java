package io.ringkv.testing.docs;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.WriteOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * An example application with a unique index, a queue, pages newest first and a consistent report.
 * docs/guide/modelling.md explains it.
 */
public final class OrderStore {
    /** Each lane of the queue has its own hash tag, so that workers on different lanes never conflict. */
    public static final int LANES = 16;

    private final BlockingRingKvClient kv;
    private final Duration timeout;

    /** The orders are sorted by their numbers, which count from 1 for each customer. */
    public record Order(long number, long cents, boolean shipped) {
        static Order of(KeyValue entry) {
            return parse(entry.value());
        }

        static Order parse(Bytes value) {
            String[] words = value.toUtf8().split(" ", -1);
            return new Order(Long.parseLong(words[0]), Long.parseLong(words[1]), Boolean.parseBoolean(words[2]));
        }

        String text() {
            return number + " " + cents + " " + shipped;
        }
    }

    /** The whole store at one instant. */
    public record Report(long customers, long emails, long orders, long unshipped, long queued, long cents) {}

    public OrderStore(BlockingRingKvClient kv, Duration timeout) {
        this.kv = kv;
        this.timeout = timeout;
    }

    private <T> T transact(Function<BlockingTransaction, T> function) {
        return kv.transact(function, WriteOptions.defaults().withTimeout(timeout));
    }

    private ScanRequest prefix(String prefix) {
        return ScanRequest.prefix(prefix).withTimeout(timeout);
    }

    // region keys
    private static String customer(String id) {
        return "shop/customer/{" + id + "}";
    }

    private static String orders(String id) {
        return "shop/order/{" + id + "}/";
    }

    private static String order(String id, long number) {
        return orders(id) + String.format(Locale.ROOT, "%019d", number);
    }

    private static String lane(int number) {
        return "shop/queue/{lane" + number + "}/";
    }
    // endregion

    // region register
    /** Returns false if the id or the address is taken. */
    public boolean register(String id, String email) {
        return transact(tx -> {
            if (tx.get(customer(id)).isPresent()
                    || tx.get("shop/email/" + email).isPresent()) {
                return false;
            }
            tx.put(customer(id), email);
            tx.put("shop/email/" + email, id);
            return true;
        });
    }
    // endregion

    // region unregister
    /** Returns false if the customer has orders or does not exist. */
    public boolean unregister(String id) {
        return transact(tx -> {
            Optional<Bytes> email = tx.get(customer(id));
            if (email.isEmpty() || !tx.scan(prefix(orders(id)).withLimit(1)).isEmpty()) {
                return false;
            }
            tx.delete(customer(id));
            tx.delete("shop/email/" + email.get().toUtf8());
            return true;
        });
    }
    // endregion

    // region place
    /** Returns false if the customer does not exist. */
    public boolean place(String id, long cents, Instant now) {
        return transact(tx -> {
            if (tx.get(customer(id)).isEmpty()) {
                return false;
            }
            List<KeyValue> last = tx.scan(prefix(orders(id)).withReverse(true).withLimit(1));
            long number = last.isEmpty() ? 1 : Order.of(last.get(0)).number() + 1;
            tx.put(order(id, number), new Order(number, cents, false).text());
            String job = now.toEpochMilli() + "/" + id + "/" + number;
            tx.put(lane(Math.floorMod(id.hashCode(), LANES)) + job, order(id, number));
            return true;
        });
    }
    // endregion

    // region ship
    /** Ships the oldest order of a lane, and returns its key. */
    public Optional<String> shipNext(int lane) {
        return transact(tx -> tx.scan(prefix(lane(lane)).withLimit(1)).stream()
                .findFirst()
                .map(job -> {
                    String key = job.value().toUtf8();
                    Optional<Order> order = tx.get(key).map(Order::parse);
                    order.ifPresent(open -> tx.put(key, new Order(open.number(), open.cents(), true).text()));
                    tx.delete(job.key());
                    return key;
                }));
    }
    // endregion

    // region pages
    /** Pass Long.MAX_VALUE for the first page, and then the number of the last order shown. */
    public List<Order> newest(String id, long below, int size) {
        ScanRequest page = prefix(orders(id)).withReverse(true).withLimit(size);
        try (Scan scan = kv.scan(page.after(Bytes.utf8(order(id, below))))) {
            return scan.stream().map(Order::of).toList();
        }
    }
    // endregion

    // region report
    public Report report() {
        try (Snapshot shop = kv.snapshot(List.of(Bytes.utf8("shop/")), timeout)) {
            long orders = 0;
            long unshipped = 0;
            long cents = 0;
            for (KeyValue entry : shop.scan(prefix("shop/order/"))) {
                Order order = Order.of(entry);
                orders++;
                unshipped += order.shipped() ? 0 : 1;
                cents += order.cents();
            }
            long customers = shop.count(prefix("shop/customer/"));
            long emails = shop.count(prefix("shop/email/"));
            return new Report(customers, emails, orders, unshipped, shop.count(prefix("shop/queue/")), cents);
        }
    }
    // endregion
}
