package io.ringkv.lab.sabotage;

import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.lab.sabotage.hook.ForwardingEngine;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.ShardEngine;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A sabotaged engine that applies the operations of an entry in hash map order, which differs between processes. */
final class HashOrder extends ForwardingEngine {
    HashOrder(ShardEngine real) {
        super(real);
    }

    @Override
    public @Nullable EntryOutcome apply(Position position, byte[] bytes) throws EngineFailedException {
        LogEntry entry;
        try {
            entry = LogEntry.parse(bytes);
        } catch (EntryFormatException e) {
            throw new EngineFailedException("the entry cannot be read", e);
        }
        List<Integer> order = order(entry.count());
        EntryEncoder mixed = new EntryEncoder();
        for (int place : order) {
            OperationCursor operation = entry.operations();
            for (int i = 0; i <= place; i++) {
                operation.next();
            }
            EntryRule.copy(operation, mixed);
        }
        EntryOutcome outcome = super.apply(position, mixed.finish(entry.header()));
        if (outcome == null) {
            return null;
        }
        List<OperationOutcome> sorted = new ArrayList<>(outcome.operations());
        for (int i = 0; i < order.size(); i++) {
            sorted.set(order.get(i), outcome.operations().get(i));
        }
        return new EntryOutcome(outcome.position(), outcome.revision(), sorted);
    }

    private static List<Integer> order(int count) {
        IdentityHashMap<Object, Integer> places = new IdentityHashMap<>();
        for (int place = 0; place < count; place++) {
            places.put(new Object(), place);
        }
        return List.copyOf(places.values());
    }
}
