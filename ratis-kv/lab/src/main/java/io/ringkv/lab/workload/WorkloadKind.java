package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.CacheOptions;
import io.ringkv.client.ClientOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.testing.lab.history.Operation;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The workloads that {@code --workload} accepts. */
public enum WorkloadKind {
    /** Registers. */
    REGISTER("read, write, cas, delete, increment; reads go to leaders, or with a session token to any replica") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new RegisterWorkload(space, keys, callers);
        }
    },
    /** Registers through the clients' caches. */
    CACHED("like register, through the clients' validated caches: detects outdated cache entries") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return REGISTER.create(space, keys, groups, callers);
        }

        @Override
        public ClientOptions.Builder clientOptions() {
            // Small, so that entries are also evicted during their validation.
            return ClientOptions.builder()
                    .cache(CacheOptions.validated().withSets(4).withWays(4));
        }
    },
    /** Registers under the command line. */
    COMMANDS("like register, with a quarter of the callers using the command line: detects wrong exit "
            + "codes and output") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new CommandWorkload(space, keys, callers);
        }
    },
    /** A set. */
    SET("unique additions, all read at the end: detects lost writes") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new SetWorkload(space);
        }
    },
    /** Counters. */
    COUNTER("increments, read at the end: detects lost and duplicated writes") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new CounterWorkload(space, keys);
        }

        @Override
        public boolean cutsConnections() {
            return true;
        }
    },
    /** Batches. */
    BATCH("several keys of one shard, written together and read together: detects partly applied batches") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new BatchWorkload(space, groups, callers);
        }
    },
    /** Scans. */
    SCAN("scans during inserts and deletes: detects missing and phantom keys") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new ScanWorkload(space);
        }
    },
    /** Watches. */
    WATCH("watchers that list, watch and restart, while keys change and expire: detects missing and repeated events") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new WatchWorkload(space, keys, callers);
        }
    },
    /** Locks and leases. */
    LOCK("lock holders that write on after their lease has ended: detects wrong fencing and early expiry") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new LockWorkload(space, keys, callers);
        }
    },
    /** Bank transfers. */
    BANK("transfers between accounts on any shards, some by failing clients: detects partly applied transactions") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new BankWorkload(space, keys, callers);
        }
    },
    /** Appends to lists. */
    APPEND("transactions and plain operations on lists: detects violations of strict serializability") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new AppendWorkload(space, groups);
        }
    },
    /** Progress under contention. */
    CONTENTION("callers that compete for a few keys and locks: detects failed calls, starvation and late expiry") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new ContentionWorkload(space, keys);
        }
    },
    /** Scans in transactions, and snapshots. */
    RANGES("transactions and snapshots that scan groups of keys: detects phantoms and states that never were") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new RangesWorkload(space, keys, callers);
        }
    },
    /** Progress under contention for ranges. */
    QUEUES("consumers, producers and snapshots that compete for a few prefixes: detects failed calls and starvation") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new QueuesWorkload(space);
        }
    },
    /** Registers, batches and watches in a keyspace. */
    ETCD("register, batch and watch through etcd's API, with leases: detects the same faults in a keyspace") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            return new EtcdWorkload(space, keys, groups, callers);
        }

        @Override
        public Optional<ShardId> shard(Operation operation, KeySpace space, ShardMap map) {
            return Optional.ofNullable(KeySpace.shardOf(Bytes.utf8(KeyspaceMessages.DEFAULT_NAME), map));
        }
    },
    MIXED("register, set, counter, batch and scan at the same time") {
        @Override
        Workload create(KeySpace space, List<String> keys, List<String> groups, int callers) {
            List<String> counters =
                    keys.stream().map(key -> "c" + key.substring(1)).toList();
            return new MixedWorkload(
                    List.of(
                            REGISTER.create(space, keys, groups, callers),
                            COUNTER.create(space, counters, groups, callers),
                            SET.create(space, keys, groups, callers),
                            BATCH.create(space, keys, groups, callers),
                            SCAN.create(space, keys, groups, callers)),
                    List.of(10, 3, 3, 3, 2));
        }

        @Override
        public boolean cutsConnections() {
            return true;
        }
    };

    private final String description;

    WorkloadKind(String description) {
        this.description = description;
    }

    /** A human-readable description. */
    public String description() {
        return description;
    }

    /**
     * The workload for a run.
     *
     * @param keyCount different keys; more if there are more shards
     * @param callers most callers there will be
     * @throws RingKvException if the cluster has more shards than the workload's transactions may involve
     */
    public Workload create(KeySpace space, ShardMap map, int keyCount, int callers) {
        if ((this == RANGES || this == QUEUES) && map.shards().size() > Limits.MAX_TXN_SHARDS) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The workload " + this + " scans all "
                            + map.shards().size() + " shards in one transaction, and the limit is "
                            + Limits.MAX_TXN_SHARDS)
                    .advice("Use a cluster with fewer shards")
                    .build();
        }
        List<String> keys = space.spread("r", keyCount, map, space::key);
        List<String> groups = space.spread("g", keyCount, map, group -> space.member(group, 0));
        return create(space, keys, groups, callers);
    }

    /** The shard that an operation concerns, if it is one. */
    public Optional<ShardId> shard(Operation operation, KeySpace space, ShardMap map) {
        return space.shard(operation, map);
    }

    /** Whether connections of the clients are cut all the time, so that they have to send again what got no answer. */
    public boolean cutsConnections() {
        return false;
    }

    /** The options that its clients start from. */
    public ClientOptions.Builder clientOptions() {
        return ClientOptions.builder();
    }

    abstract Workload create(KeySpace space, List<String> keys, List<String> groups, int callers);

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
