# Settings of a RingKV server: all settings with their defaults.
#
# Remove the # in front of a setting to change it. A flag overrides the environment, and the
# environment overrides this file. Keys may also be nested. An unknown key is an error.

# ---- general ----

# Data directory of this server; created if missing. Only one process can use it at a time.
# Value: a path
# Environment: RINGKV_DATA
#data: data/server

# Human-readable name, such as s1 or m1, unique in the cluster. If empty, a new node takes the name
# of its host, and the managers name any other process.
# Value: up to 63 letters, digits, dots, dashes and underscores
# Environment: RINGKV_LABEL
#label: ""

# Client addresses of any managers or servers of the cluster. One reachable address is enough.
# Value: a comma-separated list of: host:port
# Environment: RINGKV_JOIN
#join: 127.0.0.1:8400,127.0.0.1:8410,127.0.0.1:8420

# Address to listen on. Any other than loopback needs a key, the TLS files or tls.mode off.
# Value: text
# Environment: RINGKV_LISTEN_HOST
#listen-host: 127.0.0.1

# Host at which clients, servers and managers reach this process. If empty, listen-host is used.
# Value: text
# Environment: RINGKV_ADVERTISE_HOST
#advertise-host: ""

# Port of advertise-host that is mapped to the client port. Clients and all members, including this
# one, connect to it. With 0, base-port is used.
# Value: a whole number, 0 to 65535
# Environment: RINGKV_ADVERTISE_PORT
#advertise-port: 0

# First of four ports: +0 for clients, +1 for other members, +2 for Raft, +3 for HTTP. With 0, free
# ports are chosen and written to run.json.
# Value: a whole number, 0 to 65532
# Environment: RINGKV_BASE_PORT
#base-port: 7400

# Failure domain, such as a rack. The replicas of a shard are placed in different zones if there are
# enough zones.
# Value: up to 63 letters, digits, dots, dashes and underscores
# Environment: RINGKV_ZONE
#zone: ""

# ---- raft ----

# Lower bound of the election timeout, which is chosen at random between the two bounds. A Raft
# member that hears from no leader for that long may start an election.
# Too small: needless elections under load or during garbage collection
# Too large: longer outages when a leader fails
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_RAFT_ELECTION_TIMEOUT_MIN
#raft.election-timeout-min: 500ms

# Upper bound of the election timeout. Must be above raft.election-timeout-min.
# Too small: split votes
# Too large: longer outages when a leader fails
# Value: a duration such as 300ms or 5s, 200ms to 1m
# Environment: RINGKV_RAFT_ELECTION_TIMEOUT_MAX
#raft.election-timeout-max: 1s

# ---- disk ----

# Minimum free disk space for opening a server's replica or a manager's log.
# Too small: the disk fills up after it is opened
# Too large: it stays closed although there is enough space
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_DISK_FREE_SPACE_MIN
#disk.free-space-min: 64MiB

# ---- memory ----

# Heap that this server divides among write buffers, replicas, logs, sessions and requests. It
# determines how many replicas the server accepts. With 0, it is the whole heap (7/8 of it in a
# node), or an equal share if servers run in one process. Other values are raised to 32 MiB and
# capped at the heap.
# Too small: replicas are refused, and writes are slower
# Too large: a process that needs heap for other things runs out of memory
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_MEMORY_BUDGET
#memory.budget: 0B

# ---- cache ----

# Heap for the read cache in front of the stores, capped at 3/16 of the memory budget. With 0, it is
# 1/32 of the budget. Anything above that is taken from the write buffers.
# Too small: more reads go to the store
# Too large: smaller write buffers, so writes are slower
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_CACHE_SIZE
#cache.size: 0B

# Number of sets in the read cache. It holds at most sets times ways records.
# Too small: records are evicted although the cache has room
# Too large: empty sets take memory
# Value: a whole number, 1 to 16777216; in sets
# Environment: RINGKV_CACHE_SETS
#cache.sets: 16384

# Number of records in each set of the read cache. 0 disables the cache.
# Too small: frequently read keys evict each other
# Too large: lookups are slower
# Value: a whole number, 0 to 64; in records
# Environment: RINGKV_CACHE_WAYS
#cache.ways: 8

# ---- batch ----

# Maximum time that a write waits to share a log entry with other writes. It waits only if more
# writes are expected, and never longer than the previous entry took.
# Too small: more and smaller entries, so lower throughput
# Too large: higher write latency
# Value: a duration such as 300ms or 5s, 0s to 100ms
# Environment: RINGKV_BATCH_LINGER
#batch.linger: 2ms

# Maximum number of operations in one log entry.
# Too small: more entries, so lower throughput
# Too large: an entry takes longer to apply, and reads of the shard wait meanwhile
# Value: a whole number, 1 to 4096; in operations
# Environment: RINGKV_BATCH_ENTRY_OPERATIONS_MAX
#batch.entry-operations-max: 1024

# Maximum size of a log entry, unless a single operation is larger.
# Too small: more entries, so lower throughput
# Too large: long pauses on slow links
# Value: a size such as 64KiB or 4MiB, 4KiB to 2MiB
# Environment: RINGKV_BATCH_ENTRY_BYTES_MAX
#batch.entry-bytes-max: 512KiB

# Maximum number of queued writes per shard. Further writes are rejected with SHARD_QUEUE_FULL.
# Too small: short bursts are rejected
# Too large: long queueing delays before writes are rejected
# Value: a whole number, 1 to 1048576; in operations
# Environment: RINGKV_BATCH_QUEUE_OPERATIONS_MAX
#batch.queue-operations-max: 16384

# Maximum total size of the queued writes per shard.
# Too small: short bursts are rejected
# Too large: higher memory use
# Value: a size such as 64KiB or 4MiB, 4MiB to 1GiB
# Environment: RINGKV_BATCH_QUEUE_BYTES_MAX
#batch.queue-bytes-max: 32MiB

# ---- frontend ----

# Maximum number of client batch streams. Further streams are rejected with TOO_MANY_CONNECTIONS.
# Too small: clients are rejected
# Too large: higher memory use
# Value: a whole number, 1 to 65536; in streams
# Environment: RINGKV_FRONTEND_STREAMS_MAX
#frontend.streams-max: 4096

# Maximum total size of the unanswered requests on one client stream.
# Too small: clients wait although the server has capacity
# Too large: a single client can hold that much memory
# Value: a size such as 64KiB or 4MiB, 4MiB to 256MiB
# Environment: RINGKV_FRONTEND_STREAM_CREDIT
#frontend.stream-credit: 8MiB

# Maximum total size of the results that the client of one stream has not read yet. Beyond it,
# further reads on that stream wait.
# Too small: large scan pages are read one at a time
# Too large: higher memory use for each client that does not read its results
# Value: a size such as 64KiB or 4MiB, 1MiB to 1GiB
# Environment: RINGKV_FRONTEND_STREAM_RESULTS
#frontend.stream-results: 8MiB

# Memory for the unanswered requests of all clients together, capped at 3/64 of the memory budget.
# Beyond it, requests are rejected with OVERLOADED. It also limits the results that clients have not
# read yet, to at most 1/32 of the budget.
# Too small: OVERLOADED under normal load
# Too large: requests queue for longer under overload
# Value: a size such as 64KiB or 4MiB, 8MiB to 64GiB
# Environment: RINGKV_FRONTEND_REQUEST_BYTES_MAX
#frontend.request-bytes-max: 128MiB

# Each side of a client stream sends a frame at least this often. A client switches to another
# server after 1 s without a frame.
# Too small: idle streams cost CPU time
# Too large: one late frame makes the server look dead
# Value: a duration such as 300ms or 5s, 50ms to 500ms
# Environment: RINGKV_FRONTEND_HEARTBEAT
#frontend.heartbeat: 300ms

# A stream is closed if its client sends nothing, or reads nothing, for this long.
# Too small: a short pause disconnects a client
# Too large: dead clients hold memory for longer
# Value: a duration such as 300ms or 5s, 1s to 10m
# Environment: RINGKV_FRONTEND_IDLE_TIMEOUT
#frontend.idle-timeout: 10s

# How long a read with a session token waits for this replica to catch up. After that, the client
# tries another replica.
# Too small: reads bounce from replica to replica
# Too large: reads stall on a replica that is far behind
# Value: a duration such as 300ms or 5s, 10ms to 10s
# Environment: RINGKV_FRONTEND_REPLICA_WAIT
#frontend.replica-wait: 200ms

# A request that takes at least this long is logged with the time of each stage. The server logs one
# a second, and any that is twice as slow as the last.
# Too small: ordinary requests fill the log
# Too large: slow requests go unexplained
# Value: a duration such as 300ms or 5s, 1ms to 1h
# Environment: RINGKV_FRONTEND_SLOW_REQUEST
#frontend.slow-request: 100ms

# How long a client is told to wait after a request is rejected because of overload.
# Too small: rejected clients retry at once and cost CPU time
# Too large: the server is idle after a burst
# Value: a duration such as 300ms or 5s, 1ms to 10s
# Environment: RINGKV_FRONTEND_RETRY_AFTER
#frontend.retry-after: 20ms

# How often waiting requests are checked for an expired deadline.
# Too small: higher CPU use
# Too large: expired requests are answered late
# Value: a duration such as 300ms or 5s, 10ms to 5s
# Environment: RINGKV_FRONTEND_EXPIRY_INTERVAL
#frontend.expiry-interval: 50ms

# ---- barrier ----

# If the servers that are asked to confirm leadership for reads have not replied within this time,
# further servers are asked.
# Too small: unnecessary requests
# Too large: reads wait for a slow server although another could reply
# Value: a duration such as 300ms or 5s, 1ms to 10s
# Environment: RINGKV_BARRIER_HEDGE
#barrier.hedge: 8ms

# A read is rejected if no majority has confirmed the leadership within this time. Must be above
# barrier.hedge.
# Too small: reads are rejected on a busy machine
# Too large: reads at a partitioned leader fail late
# Value: a duration such as 300ms or 5s, 10ms to 1m
# Environment: RINGKV_BARRIER_TIMEOUT
#barrier.timeout: 800ms

# A leader steps down if reads are waiting and it cannot confirm its leadership for this long.
# Too small: a short pause makes leaders step down
# Too large: reads of the affected shards fail for longer
# Value: a duration such as 300ms or 5s, 100ms to 5m
# Environment: RINGKV_BARRIER_DEPOSE_AFTER
#barrier.depose-after: 1s

# Maximum number of reads that wait for a leadership confirmation. Further reads are rejected with
# OVERLOADED.
# Too small: reads are rejected under load
# Too large: long queueing delays before reads are rejected
# Value: a whole number, 1 to 10000000; in reads
# Environment: RINGKV_BARRIER_READS_MAX
#barrier.reads-max: 65536

# Maximum time that a read waits to share a leadership confirmation with other reads. It waits only
# while at least 16 clients read within 5 ms.
# Too small: lower read throughput with many clients
# Too large: higher read latency
# Value: a duration such as 300ms or 5s, 0s to 100ms
# Environment: RINGKV_BARRIER_LINGER
#barrier.linger: 1ms

# ---- stale-reads ----

# How often each replica checks with its leader how up to date it is. Stale reads report the
# resulting staleness to the client.
# Too small: one request to the leader per replica and interval, even on idle servers
# Too large: stale reads report a higher staleness
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_STALE_READS_FRESHNESS
#stale-reads.freshness: 1s

# ---- snapshot ----

# A replica takes a snapshot after about this many log entries. The threshold is higher if its state
# is large, lower if all logs together fill the heap, and 1/32 of this value if its state is smaller
# than those entries.
# Too small: snapshots are written constantly
# Too large: a restart replays a long log
# Value: a whole number, 100 to 100000000; in entries
# Environment: RINGKV_SNAPSHOT_ENTRIES
#snapshot.entries: 100000

# A replica takes a snapshot after about this much log. The threshold is higher if its state is
# large.
# Too small: snapshots are written constantly
# Too large: the log takes more disk space, and a restart replays more of it
# Value: a size such as 64KiB or 4MiB, 1MiB to 1TiB
# Environment: RINGKV_SNAPSHOT_LOG_SIZE
#snapshot.log-size: 64MiB

# A replica that has new log entries takes a snapshot about this often. A leader waits a quarter
# longer, and a replica whose state is much larger than those entries waits longer in proportion.
# Too small: mostly idle replicas write snapshots constantly
# Too large: mostly idle replicas keep old logs
# Value: a duration such as 300ms or 5s, 10s to 30d
# Environment: RINGKV_SNAPSHOT_AGE
#snapshot.age: 1h

# Up to this size of a shard, its snapshots are copies, from which a server can rebuild a damaged
# store by itself. The snapshots of a larger shard share the files of the store, unless the shard
# has fewer than three replicas.
# Too small: damage is repaired over the network
# Too large: snapshots take more disk space and bandwidth
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_SNAPSHOT_COPY_MAX
#snapshot.copy-max: 32MiB

# Maximum total bytes per second at which this server sends snapshots, to replicas that are moving
# to another server or have fallen far behind.
# Too small: moves and repairs are slow
# Too large: moves and repairs slow down client requests
# Value: a size such as 64KiB or 4MiB, 1MiB to 16GiB
# Environment: RINGKV_SNAPSHOT_TRANSFER_RATE
#snapshot.transfer-rate: 32MiB

# ---- disk ----

# Disk usage, counting the files of all programs, at which writes that need space are rejected with
# READ_ONLY. Deletes and reads continue. Writes are accepted again 2 percentage points below it. 100
# disables the limit.
# Too small: disk space stays unused
# Too large: the disk fills up, and a failed log write ends the process
# Value: a whole number, 1 to 100; in percent
# Environment: RINGKV_DISK_READ_ONLY
#disk.read-only: 90

# A disk with this much free space never counts as full, whatever its size. With 0, only the
# percentage decides.
# Too small: snapshots and repairs may run out of space
# Too large: large disks count as full early
# Value: a size such as 64KiB or 4MiB, 0B to 64TiB
# Environment: RINGKV_DISK_ENOUGH_FREE
#disk.enough-free: 20GiB

# ---- manager ----

# Interval between heartbeats to the manager. Keep it well below the manager's suspect-after.
# Too small: higher load on the manager
# Too large: a healthy server is marked SUSPECT
# Value: a duration such as 300ms or 5s, 50ms to 10s
# Environment: RINGKV_MANAGER_HEARTBEAT
#manager.heartbeat: 500ms

# ---- probe ----

# Number of other servers that this server probes. It reports their reachability to the manager. 0
# disables probing.
# Too small: a broken link between a server and the manager is mistaken for a server failure
# Too large: unnecessary traffic
# Value: a whole number, 0 to 16; in servers
# Environment: RINGKV_PROBE_TARGETS
#probe.targets: 3

# Interval between probes of each target. Keep it well below the manager's suspect-after.
# Too small: unnecessary traffic
# Too large: unresponsive servers are detected late
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_PROBE_PERIOD
#probe.period: 1s

# A probe fails if its reply takes longer than this.
# Too small: short pauses count as failures
# Too large: unresponsive servers are detected late
# Value: a duration such as 300ms or 5s, 50ms to 1m
# Environment: RINGKV_PROBE_TIMEOUT
#probe.timeout: 1s

# ---- general ----

# After a start, the etcd, Redis and JSON lines ports stay closed until the server has caught up, or
# has made no progress for this long. With 0 they open at once.
# Too small: clients use a server that is still slow
# Too large: a cluster without a majority can be inspected only late
# Value: a duration such as 300ms or 5s, 0s to 1h
# Environment: RINGKV_START_TIMEOUT
#start-timeout: 15s

# Maximum time for transferring leadership during a graceful shutdown. Before that, a server waits
# at most as long for the replies to its clients.
# Too small: requests wait for an election
# Too large: the shutdown is slow when no other member can lead
# Value: a duration such as 300ms or 5s, 0s to 5m
# Environment: RINGKV_STOP_TIMEOUT
#stop-timeout: 5s

# Number of network threads. Each connection is served by one of them. 0 means one for every two
# cores, at least 1 and at most 16.
# Too small: busy network threads limit the throughput while cores are idle
# Too large: smaller batches, so each request takes more CPU time
# Value: a whole number, 0 to 64; in threads
# Environment: RINGKV_EVENT_LOOP_THREADS
#event-loop-threads: 0

# File whose content changes at every boot of the host. After a crash it shows whether only this
# process died, or the host went down and lost data that was not fsynced. If the file is missing, a
# host crash is assumed. A file that stays the same across a host crash is unsafe.
# Value: a path
# Environment: RINGKV_BOOT_ID_FILE
#boot-id-file: /proc/sys/kernel/random/boot_id

# ---- http ----

# Port for HTTP. With auto it is the base port + 3, and if that port is taken, the process logs a
# warning and runs without HTTP.
# Value: auto, off, a port (0 for any free one), or +N for the base port + N
# Environment: RINGKV_HTTP_PORT
#http.port: auto

# DNS names under which clients reach the HTTP port, such as kv.example.com or *.svc.cluster.local.
# IP addresses, names without a dot, listen-host and advertise-host are always allowed. Other names
# are refused, because a web page can point its own name at this host.
# Value: a comma-separated list of: text
# Environment: RINGKV_HTTP_ALLOWED_HOSTS
#http.allowed-hosts: ""

# ---- json ----

# Port for one JSON object per line over plain TCP.
# Value: off, a port (0 for any free one), or +N for the base port + N
# Environment: RINGKV_JSON_PORT
#json.port: off

# ---- resp ----

# Port for the Redis protocol, such as 6379.
# Value: off, a port (0 for any free one), or +N for the base port + N
# Environment: RINGKV_RESP_PORT
#resp.port: off

# With connection, all Redis commands of a connection take effect in order. With key, only those
# that have a common key do, so another client can see a later command first.
# Value: one of connection, key
# Environment: RINGKV_RESP_ORDER
#resp.order: connection

# Redis database numbers and the prefixes of their keys, such as 1=cache/,2=sessions/. Unless they
# are listed, database 0 is the whole cluster, and 1 to 15 have the prefixes __redis_db1/ and so on.
# Give all processes the same value.
# Value: a list of NUMBER=PREFIX
# Environment: RINGKV_RESP_DATABASES
#resp.databases: ""

# Whether FLUSHDB and FLUSHALL may delete all keys of the cluster, which they would while database 0
# has no prefix.
# Value: one of refuse, allow
# Environment: RINGKV_RESP_FLUSH_ALL
#resp.flush-all: refuse

# ---- general ----

# Maximum number of unanswered requests of a JSON lines connection, or of a Redis connection with
# resp.order: key. Those with a common key take effect in order, and the others concurrently. With
# 1, all take effect in order.
# Too small: pipelining is slow
# Too large: one connection can delay the others
# Value: a whole number, 1 to 1024; in requests
# Environment: RINGKV_PIPELINE_DEPTH
#pipeline-depth: 128

# Number of threads for the connections of the HTTP, JSON lines and Redis ports. With 0 it is half
# the number of cores, from 1 to 4.
# Value: a whole number, 0 to 64; in threads
# Environment: RINGKV_GATEWAY_THREADS
#gateway-threads: 0

# ---- etcd ----

# Port for etcd's v3 API over gRPC and JSON, such as 2379.
# Value: off, a port (0 for any free one), or +N for the base port + N
# Environment: RINGKV_ETCD_PORT
#etcd.port: off

# The keyspace that etcd.port serves, except to users who have their own. Only the keyspace named
# default is created automatically.
# Value: text
# Environment: RINGKV_ETCD_KEYSPACE
#etcd.keyspace: default

# Further ports for etcd's API, each for one keyspace, such as events=2479 or patroni=+8.
# Value: a comma-separated list of: text
# Environment: RINGKV_ETCD_KEYSPACE_PORTS
#etcd.keyspace-ports: ""

# The version of etcd that the ports report, for installers that require a minimum. It changes no
# behaviour.
# Value: text
# Environment: RINGKV_ETCD_VERSION
#etcd.version: 3.5.24

# Whether this server slows its busiest keyspaces while the others suffer from them, in its etcd
# ports and at the shards that it leads.
# Value: one of on, off
# Environment: RINGKV_ETCD_FAIR_SHARES
#etcd.fair-shares: on

# ---- general ----

# The file cluster.key of ringkv init; the same on all nodes. It turns on TLS and authentication for
# all ports. The process issues its own certificate, and renews it while it runs.
# Value: text
# Environment: RINGKV_KEY
#key: ""

# Files of which the first that exists is the key, unless key, a TLS file or tls.mode off is set.
# The package and the image set it. A new node without peers or join creates the last one.
# Value: a comma-separated list of: a path
# Environment: RINGKV_DEFAULT_KEY
#default-key: ""

# ---- tls ----

# With a key: names and IP addresses under which clients reach this process, such as that of a load
# balancer. Its advertised host, the name of its machine and loopback are always included.
# Value: a comma-separated list of: text
# Environment: RINGKV_TLS_HOSTS
#tls.hosts: ""

# With a key: how long the certificate of this process is valid. It is renewed after half of that.
# Too small: peers whose clock is ahead refuse it
# Too large: browsers refuse it
# Value: a duration such as 300ms or 5s, 10s to 3650d
# Environment: RINGKV_TLS_LIFETIME
#tls.lifetime: 365d

# PEM file with the certificate of this process, followed by those of intermediate CAs. Setting it
# turns on TLS for all ports. This file, the key and the CA file are reloaded when they change.
# Value: text
# Environment: RINGKV_TLS_CERT_FILE
#tls.cert-file: ""

# PEM file with the private key, not encrypted.
# Value: text
# Environment: RINGKV_TLS_KEY_FILE
#tls.key-file: ""

# PEM file with the CAs that sign the certificates of clients and, without tls.member-ca-file or a
# key, of members.
# Value: text
# Environment: RINGKV_TLS_CA_FILE
#tls.ca-file: ""

# PEM file with the only CAs that may sign the certificates of members. The default is the key, or
# else tls.ca-file.
# Value: text
# Environment: RINGKV_TLS_MEMBER_CA_FILE
#tls.member-ca-file: ""

# PEM file with the certificate that clients see instead of tls.cert-file. It needs only serverAuth.
# Value: text
# Environment: RINGKV_TLS_PUBLIC_CERT_FILE
#tls.public-cert-file: ""

# PEM file with the private key of tls.public-cert-file.
# Value: text
# Environment: RINGKV_TLS_PUBLIC_KEY_FILE
#tls.public-key-file: ""

# With require, all connections use TLS. With prefer, the ports also accept plaintext. With allow,
# the process also connects in plaintext. A running cluster moves to TLS through allow, prefer and
# require. With off, whoever reaches a port has all rights. With auto, it is require if a key or a
# TLS file is set; otherwise the process must listen on loopback, and serves only its own account
# and root.
# Value: one of auto, off, allow, prefer, require
# Environment: RINGKV_TLS_MODE
#tls.mode: auto

# Common names (CN) of the certificates of servers and managers, such as kv1.example.com or
# *.kv.example.com. Whoever has a server certificate with such a name has full access. A certificate
# without a common name is matched by its subject alternative names.
# Value: a comma-separated list of: text
# Environment: RINGKV_TLS_MEMBER_NAMES
#tls.member-names: ringkv-member

# Whether clients that use TLS must present a certificate. One that is presented must always be
# valid.
# Value: one of optional, required
# Environment: RINGKV_TLS_CLIENT_CERT
#tls.client-cert: optional

# ---- auth ----

# With required, a process whose tls.mode is require serves only members and users, and the cluster
# enables authentication by itself. With optional, it serves everybody until ringkv auth enable.
# With auto, it is required, unless tls.client-cert is required and there is no key.
# Value: one of auto, required, optional
# Environment: RINGKV_AUTH_MODE
#auth.mode: auto

# Admins who sign in by certificate. The cluster adds them before it enables authentication by
# itself. The default applies only if RingKV has created all CAs of clients, and no keyspace has a
# user of that name, because others might otherwise hold such a certificate.
# Value: a comma-separated list of: text
# Environment: RINGKV_AUTH_FIRST_ADMINS
#auth.first-admins: admin

# Like auth.first-admins, but without a role. That is enough to read the metrics.
# Value: a comma-separated list of: text
# Environment: RINGKV_AUTH_FIRST_USERS
#auth.first-users: ""
