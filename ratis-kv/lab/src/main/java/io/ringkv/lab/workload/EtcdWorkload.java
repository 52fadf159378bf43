package io.ringkv.lab.workload;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.TxnResponse;
import io.ringkv.client.Bytes;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.etcd.EtcdConnection;
import io.ringkv.lab.etcd.EtcdConnections;
import io.ringkv.lab.etcd.EtcdWatcher;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.keys.UniqueValues;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A workload of registers, batches and watched keys in a keyspace, through the etcd ports of all servers. */
final class EtcdWorkload implements Workload {
    private static final int WATCHERS = 4;
    private static final int MEMBERS = 4;
    private static final int LEASED_KEYS = 100;
    private static final int CALLS_PER_RESTART = 5;
    private static final int CALLS_PER_LIST = 100;
    private static final Duration TTL = Duration.ofSeconds(2);

    private final EtcdConnections connections = new EtcdConnections();
    private final KeySpace space;
    private final List<String> watched;
    private final FreshNames registers;
    private final FreshNames groups;
    private final List<Caller> callers;
    private final List<Caller> watchers;

    EtcdWorkload(KeySpace space, List<String> keys, List<String> groups, int callers) {
        this.space = space;
        this.watched = List.copyOf(keys);
        this.registers = new FreshNames(keys);
        this.groups = new FreshNames(groups);
        this.callers = IntStream.range(0, callers)
                .mapToObj(number -> new Caller(number, callers))
                .toList();
        this.watchers = this.callers.subList(0, Math.min(WATCHERS, callers));
    }

    @Override
    public List<WorkloadCall> firstCalls() {
        return watchers.stream().map(Caller::list).toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return () -> callers.get(number).next(random);
    }

    @Override
    public List<Read> readsOf(State state) {
        return Stream.concat(
                        registers.all().stream().map(name -> new Read(Function.READ, name, state.get(space.key(name)))),
                        groups.all().stream()
                                .map(group -> new Read(
                                        Function.READ_ALL,
                                        group,
                                        Datum.of(members(group).map(state::get).toList()))))
                .toList();
    }

    private Stream<Bytes> members(String group) {
        return IntStream.range(0, MEMBERS).mapToObj(member -> space.part(group, "m" + member));
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        List<WorkloadCall> calls = new ArrayList<>();
        registers.all().forEach(name -> calls.add(callers.get(0).read(name)));
        groups.all().forEach(name -> calls.add(callers.get(0).readAll(name)));
        watchers.forEach(caller -> calls.add(caller.watcher.needsList() ? caller.list() : caller.watch(false)));
        return calls;
    }

    @Override
    public void useTls(TlsOptions files) {
        connections.useTls(files);
    }

    @Override
    public void close() {
        connections.close();
    }

    private static ByteString bytes(Bytes key) {
        return ByteString.copyFrom(key.asByteBuffer());
    }

    private static Datum valueOf(KeyValue entry) {
        return entry.getModRevision() == 0
                ? Datum.nothing()
                : Datum.of(entry.getValue().toStringUtf8());
    }

    @FunctionalInterface
    private interface Request {
        Answer send(EtcdConnection connection);
    }

    /** One caller. It stays with a server until a call fails, so that some callers keep asking a deposed leader. */
    private final class Caller {
        private final int number;
        private final UniqueValues values;
        private final EtcdWatcher watcher = new EtcdWatcher(bytes(space.parts(Watcher.KEYS)));
        private final Map<String, KeyValue> seen = new HashMap<>();
        private int server;
        private int lists;

        Caller(int number, int callers) {
            this.number = number;
            this.values = new UniqueValues(number, callers);
            this.server = number;
        }

        WorkloadCall next(SplittableRandom random) {
            if (number < WATCHERS && random.nextInt(4) == 0) {
                return watcher.needsList() || random.nextInt(CALLS_PER_LIST) == 0
                        ? list()
                        : watch(random.nextInt(CALLS_PER_RESTART) == 0);
            }
            return switch (random.nextInt(20)) {
                case 0, 1, 2, 3, 4, 5 -> read(registers.any(random));
                case 6, 7 -> registers.watched(write(registers.any(random)));
                case 8, 9, 10 -> registers.watched(compareAndSet(registers.any(random), random.nextBoolean()));
                case 11 -> registers.watched(delete(registers.any(random)));
                case 12, 13 -> readAll(groups.any(random));
                case 14, 15 -> groups.watched(writeAll(groups.any(random)));
                case 16, 17 -> change(watched.get(random.nextInt(watched.size())), Duration.ZERO);
                case 18 -> change("t" + random.nextInt(LEASED_KEYS), TTL);
                default -> remove(watched.get(random.nextInt(watched.size())));
            };
        }

        WorkloadCall read(String name) {
            return call(
                    Function.READ,
                    name,
                    Datum.nothing(),
                    etcd -> Answer.of(see(name, etcd.get(bytes(space.key(name))))));
        }

        private Datum see(String name, RangeResponse found) {
            KeyValue entry = found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
            seen.put(name, entry);
            return valueOf(entry);
        }

        private WorkloadCall write(String name) {
            String value = values.next();
            return call(Function.WRITE, name, Datum.of(value), etcd -> {
                etcd.put(bytes(space.key(name)), value, Duration.ZERO);
                return Answer.done();
            });
        }

        /** Values are unique, so comparing the revision is equivalent to comparing the value. */
        private WorkloadCall compareAndSet(String name, boolean byValue) {
            KeyValue expected = seen.getOrDefault(name, KeyValue.getDefaultInstance());
            Compare.Builder compare = Compare.newBuilder().setKey(bytes(space.key(name)));
            if (byValue && expected.getModRevision() != 0) {
                compare.setTarget(Compare.CompareTarget.VALUE).setValue(expected.getValue());
            } else {
                compare.setTarget(Compare.CompareTarget.MOD).setModRevision(expected.getModRevision());
            }
            String value = values.next();
            return call(Function.CAS, name, Datum.of(List.of(valueOf(expected), Datum.of(value))), etcd -> {
                TxnResponse reply = etcd.putIf(List.of(compare.build()), List.of(compare.getKey()), value);
                return reply.getSucceeded()
                        ? Answer.done()
                        : Answer.refused(see(name, reply.getResponses(0).getResponseRange()));
            });
        }

        private WorkloadCall delete(String name) {
            return call(
                    Function.DELETE,
                    name,
                    Datum.nothing(),
                    etcd -> Answer.of(Datum.of(Boolean.toString(etcd.delete(bytes(space.key(name))) != 0))));
        }

        private WorkloadCall writeAll(String group) {
            String value = values.next();
            List<ByteString> keys = members(group).map(EtcdWorkload::bytes).toList();
            return call(Function.WRITE_ALL, group, Datum.of(value), etcd -> {
                etcd.putIf(List.of(), keys, value);
                return Answer.done();
            });
        }

        /** In two pages, so that the second is read from the history. */
        WorkloadCall readAll(String group) {
            return call(Function.READ_ALL, group, Datum.nothing(), etcd -> {
                Stream<Datum> found = etcd.list(bytes(space.parts(group)), MEMBERS / 2).getKvsList().stream()
                        .map(EtcdWorkload::valueOf);
                return Answer.of(Datum.of(Stream.concat(found, Stream.generate(Datum::nothing))
                        .limit(MEMBERS)
                        .toList()));
            });
        }

        private WorkloadCall change(String name, Duration ttl) {
            String value = values.next();
            ByteString key = bytes(space.part(Watcher.KEYS, name));
            return call(
                    Function.CHANGE,
                    name,
                    Datum.of(List.of(Datum.of(value), Datum.of(ttl.toMillis()))),
                    etcd -> Answer.of(Datum.of(etcd.put(key, value, ttl))));
        }

        private WorkloadCall remove(String name) {
            ByteString key = bytes(space.part(Watcher.KEYS, name));
            return call(Function.CHANGE, name, Datum.nothing(), etcd -> Answer.of(Datum.of(etcd.delete(key))));
        }

        /** Each list starts a watcher with a new name in the history. */
        WorkloadCall list() {
            lists++;
            watcher.reset();
            return call(Function.LIST, watcherName(), Datum.nothing(), etcd -> Answer.of(watcher.list(etcd)));
        }

        WorkloadCall watch(boolean restarts) {
            if (restarts) {
                watcher.disconnect();
                server++;
            }
            return call(
                    Function.WATCH,
                    watcherName(),
                    restarts ? Datum.of("restart") : Datum.nothing(),
                    etcd -> Answer.of(watcher.catchUp(etcd)));
        }

        private String watcherName() {
            return "w" + number + "." + lists;
        }

        private WorkloadCall call(Function function, String name, Datum input, Request request) {
            return new WorkloadCall(function, name, input, access -> {
                try {
                    return request.send(connections.choose(server, access.blocking(), access.timeout()));
                } catch (RingKvException e) {
                    server++;
                    throw e;
                }
            });
        }
    }
}
