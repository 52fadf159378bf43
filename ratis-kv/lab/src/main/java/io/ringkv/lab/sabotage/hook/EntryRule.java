package io.ringkv.lab.sabotage.hook;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shard.Position;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.read.ShardReader;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A rule that rewrites the operations of the log before they are applied. Used by one thread at a time. */
@FunctionalInterface
public interface EntryRule {
    /**
     * An operation at its place in the log.
     *
     * @param operation as it stands there
     * @param header of its entry
     * @param number different for each operation of the log, and rising
     */
    record Place(OperationCursor operation, EntryHeader header, long number) {}

    /** Writes the one operation that is to be applied instead. */
    void write(Place place, EntryEncoder instead);

    /** Adds an operation as it is. */
    static void copy(OperationCursor operation, EntryEncoder to) {
        copy(operation, operation.session(), operation.sequence(), operation.floor(), to);
    }

    /** Adds an operation with another session, sequence and floor. */
    static void copy(OperationCursor operation, long session, long sequence, long floor, EntryEncoder to) {
        if (operation.opening()) {
            to.addOpening(
                    operation.type(),
                    operation.clientHigh(),
                    operation.clientLow(),
                    operation.idleMillis(),
                    sequence,
                    floor,
                    operation.array(),
                    operation.bodyOffset(),
                    operation.bodyLength());
        } else if (operation.type().inSession()) {
            to.add(
                    operation.type(),
                    session,
                    sequence,
                    floor,
                    operation.array(),
                    operation.bodyOffset(),
                    operation.bodyLength());
        } else {
            to.add(operation.type(), operation.array(), operation.bodyOffset(), operation.bodyLength());
        }
    }

    /** Adds a write of another type, with another body, in the place of one. */
    static void replace(OperationCursor operation, Opcode type, byte[] body, EntryEncoder to) {
        if (operation.opening()) {
            to.addOpening(
                    type,
                    operation.clientHigh(),
                    operation.clientLow(),
                    operation.idleMillis(),
                    operation.sequence(),
                    operation.floor(),
                    body,
                    0,
                    body.length);
        } else {
            to.add(type, operation.session(), operation.sequence(), operation.floor(), body, 0, body.length);
        }
    }

    /** Adds an operation with another body. */
    static void rewrite(OperationCursor operation, MessageLite.Builder body, EntryEncoder to) {
        byte[] bytes = body.build().toByteArray();
        if (operation.type().inSession()) {
            replace(operation, operation.type(), bytes, to);
        } else {
            to.add(operation.type(), bytes, 0, bytes.length);
        }
    }

    /** A rule that gives the operations of one type another body. */
    static EntryRule changing(Opcode type, Function<OperationCursor, MessageLite.Builder> body) {
        return (place, to) -> {
            if (place.operation().type() == type) {
                rewrite(place.operation(), body.apply(place.operation()), to);
            } else {
                copy(place.operation(), to);
            }
        };
    }

    /** Adds, in the place of a write, one that is refused and changes nothing. */
    static void refuse(OperationCursor operation, EntryEncoder to) {
        replace(operation, Opcode.BATCH, new byte[0], to);
    }

    /** Body of an operation. */
    static ByteString body(OperationCursor operation) {
        return ByteString.copyFrom(operation.array(), operation.bodyOffset(), operation.bodyLength());
    }

    /** A server whose replicas apply their log by a rule; each replica gets one of its own. */
    static ServerParts server(Supplier<EntryRule> rules) {
        return ForwardingEngines.server(engine -> new Applying(engine, rules.get()));
    }

    /** Like {@link #server}, for rules that look at the replica's state before the entry. */
    static ServerParts readingServer(Function<ShardReader, EntryRule> rules) {
        return ForwardingEngines.server(engine -> new Applying(engine, rules.apply(engine.reader())));
    }

    /** An engine that is given other entries than stand in the log. */
    final class Applying extends ForwardingEngine {
        private static final int NUMBERS_PER_ENTRY = 1 << 17;

        private final EntryRule rule;

        Applying(ShardEngine real, EntryRule rule) {
            super(real);
            this.rule = rule;
        }

        @Override
        public @Nullable EntryOutcome apply(Position position, byte[] entry) throws EngineFailedException {
            return super.apply(position, rewritten(position, entry));
        }

        private byte[] rewritten(Position position, byte[] bytes) throws EngineFailedException {
            try {
                LogEntry entry = LogEntry.parse(bytes);
                EntryEncoder instead = new EntryEncoder();
                OperationCursor operation = entry.operations();
                long number = position.index() * NUMBERS_PER_ENTRY;
                while (operation.next()) {
                    rule.write(new Place(operation, entry.header(), ++number), instead);
                }
                return instead.finish(entry.header());
            } catch (EntryFormatException e) {
                throw new EngineFailedException("the entry cannot be rewritten", e);
            }
        }
    }
}
