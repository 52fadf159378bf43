# Settings of a RingKV server: all settings with their defaults.
#
# Remove the # in front of a setting to change it. A flag wins over the environment, the environment
# over this file. Keys may also be nested. An unknown key is an error.

# ---- general ----

# Directory of everything this server keeps. One process at a time; made if missing.
# Value: a path
# Environment: RINGKV_DATA
#data: data/server

# Name for people, such as s1, unique in the cluster. Empty: the manager chooses one.
# Value: text
# Environment: RINGKV_LABEL
#label: ""

# Client addresses of any managers or servers of the cluster; one that lives is enough.
# Value: a list, separated by commas, of: text
# Environment: RINGKV_JOIN
#join: 127.0.0.1:8400,127.0.0.1:8410,127.0.0.1:8420

# Address to listen on. There is no TLS yet: keep to networks you trust.
# Value: text
# Environment: RINGKV_LISTEN_HOST
#listen-host: 127.0.0.1

# Host under which clients and other servers reach this one; fixed once it has joined. Empty: as
# listen-host.
# Value: text
# Environment: RINGKV_ADVERTISE_HOST
#advertise-host: ""

# First port: +0 clients, +1 servers among themselves, +2 Raft. 0: any free ports, written to
# run.json.
# Value: a whole number, 0 to 65532
# Environment: RINGKV_BASE_PORT
#base-port: 7400

# Failure domain, such as a rack: replicas of a shard are put into different zones where there are
# enough.
# Value: text
# Environment: RINGKV_ZONE
#zone: ""

# ---- raft ----

# A member of a Raft group that hears no leader for so long may call an election; the time is drawn
# between min and max.
# Too small: false elections under load or garbage collection
# Too large: longer gaps when a leader dies
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_RAFT_ELECTION_TIMEOUT_MIN
#raft.election-timeout-min: 500ms

# Upper bound of the election timeout; above the lower one.
# Too small: split votes
# Too large: longer gaps when a leader dies
# Value: a duration such as 300ms or 5s, 200ms to 1m
# Environment: RINGKV_RAFT_ELECTION_TIMEOUT_MAX
#raft.election-timeout-max: 1s

# ---- disk ----

# A replica is not opened with less free disk space than this.
# Too small: the disk fills up while a replica is rebuilt
# Too large: replicas stay closed although there is room
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_DISK_FREE_SPACE_MIN
#disk.free-space-min: 64MiB

# ---- batch ----

# Longest time a write waits for others to share a log entry with. It only waits for those expected,
# and never longer than the last entry took.
# Too small: more, smaller entries: less throughput
# Too large: more latency for writes
# Value: a duration such as 300ms or 5s, 0s to 100ms
# Environment: RINGKV_BATCH_LINGER
#batch.linger: 2ms

# Most operations in one log entry.
# Too small: more entries: less throughput
# Too large: longer apply of one entry, during which reads of the shard wait
# Value: a whole number, 1 to 4096; in operations
# Environment: RINGKV_BATCH_ENTRY_OPERATIONS_MAX
#batch.entry-operations-max: 1024

# A log entry is closed before it grows beyond this, unless one operation alone is larger.
# Too small: more entries: less throughput
# Too large: long pauses on slow links
# Value: a size such as 64KiB or 4MiB, 4KiB to 2MiB
# Environment: RINGKV_BATCH_ENTRY_BYTES_MAX
#batch.entry-bytes-max: 512KiB

# Most writes that wait for one shard; more are refused with SHARD_QUEUE_FULL.
# Too small: refusals at short bursts
# Too large: long waits before a refusal
# Value: a whole number, 1 to 1048576; in operations
# Environment: RINGKV_BATCH_QUEUE_OPERATIONS_MAX
#batch.queue-operations-max: 16384

# Most bytes of writes that wait for one shard.
# Too small: refusals at short bursts
# Too large: memory
# Value: a size such as 64KiB or 4MiB, 4MiB to 1GiB
# Environment: RINGKV_BATCH_QUEUE_BYTES_MAX
#batch.queue-bytes-max: 32MiB

# ---- frontend ----

# Most batch streams of clients; more are refused with TOO_MANY_CONNECTIONS.
# Too small: clients are turned away
# Too large: memory
# Value: a whole number, 1 to 65536; in streams
# Environment: RINGKV_FRONTEND_STREAMS_MAX
#frontend.streams-max: 4096

# Bytes of unanswered requests a client may have on one stream.
# Too small: clients wait although the server has room
# Too large: one client can hold that much memory
# Value: a size such as 64KiB or 4MiB, 4MiB to 256MiB
# Environment: RINGKV_FRONTEND_STREAM_CREDIT
#frontend.stream-credit: 8MiB

# Bytes of results that may wait for one stream to take them. Its reads wait beyond that.
# Too small: large pages are read one after the other
# Too large: memory for each client that does not read
# Value: a size such as 64KiB or 4MiB, 1MiB to 1GiB
# Environment: RINGKV_FRONTEND_STREAM_RESULTS
#frontend.stream-results: 8MiB

# Memory for unanswered requests of all clients together, and as much for results they have not
# taken; an eighth of the heap at most. Beyond it requests get OVERLOADED.
# Too small: OVERLOADED under normal load
# Too large: the heap must be larger by that much
# Value: a size such as 64KiB or 4MiB, 8MiB to 64GiB
# Environment: RINGKV_FRONTEND_REQUEST_BYTES_MAX
#frontend.request-bytes-max: 128MiB

# Each side of a stream says something at least this often. Clients turn away after 1 s of silence.
# Too small: idle streams cost CPU
# Too large: one late frame is taken for a dead server
# Value: a duration such as 300ms or 5s, 50ms to 500ms
# Environment: RINGKV_FRONTEND_HEARTBEAT
#frontend.heartbeat: 300ms

# A stream whose client says nothing, or takes nothing, for so long is closed.
# Too small: clients are cut off by a pause
# Too large: dead clients keep their memory
# Value: a duration such as 300ms or 5s, 1s to 10m
# Environment: RINGKV_FRONTEND_IDLE_TIMEOUT
#frontend.idle-timeout: 10s

# A read with a session token waits so long for this replica to become fresh enough; then another is
# asked.
# Too small: reads run from replica to replica
# Too large: reads hang on a replica that is far behind
# Value: a duration such as 300ms or 5s, 10ms to 10s
# Environment: RINGKV_FRONTEND_REPLICA_WAIT
#frontend.replica-wait: 200ms

# How long a client is told to wait when it is refused because of too much work.
# Too small: refused clients come back at once and cost CPU
# Too large: the server idles after a burst
# Value: a duration such as 300ms or 5s, 1ms to 10s
# Environment: RINGKV_FRONTEND_RETRY_AFTER
#frontend.retry-after: 20ms

# How often requests that wait are looked at for the end of their time limit.
# Too small: CPU
# Too large: answers to expired requests come late
# Value: a duration such as 300ms or 5s, 10ms to 5s
# Environment: RINGKV_FRONTEND_EXPIRY_INTERVAL
#frontend.expiry-interval: 50ms

# ---- barrier ----

# When the servers that are asked to confirm reads have not answered by then, others are asked too.
# Too small: more questions than needed
# Too large: reads wait for a slow server though another could answer
# Value: a duration such as 300ms or 5s, 1ms to 10s
# Environment: RINGKV_BARRIER_HEDGE
#barrier.hedge: 8ms

# A read that no majority has confirmed by then is refused. Above barrier.hedge.
# Too small: reads are refused on a busy machine
# Too large: reads at a leader that was cut off fail late
# Value: a duration such as 300ms or 5s, 10ms to 1m
# Environment: RINGKV_BARRIER_TIMEOUT
#barrier.timeout: 800ms

# A leader that could confirm nothing for so long, though reads wait, steps down.
# Too small: leaders step down because of a pause
# Too large: reads of its shards fail for longer
# Value: a duration such as 300ms or 5s, 100ms to 5m
# Environment: RINGKV_BARRIER_DEPOSE_AFTER
#barrier.depose-after: 1s

# Most reads that may wait for confirmation; more are refused with OVERLOADED.
# Too small: refusals under load
# Too large: long waits before a refusal
# Value: a whole number, 1 to 10000000; in reads
# Environment: RINGKV_BARRIER_READS_MAX
#barrier.reads-max: 65536

# ---- stale-reads ----

# How often each replica proves how fresh it is, which stale reads tell their clients.
# Too small: a question to the leader per replica and interval, on idle servers too
# Too large: larger ages are told
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_STALE_READS_FRESHNESS
#stale-reads.freshness: 1s

# ---- snapshot ----

# A replica takes a snapshot after about so many log entries: more if its state is large, fewer if
# all logs together fill the heap, and a 32nd of them if its state is smaller than those entries.
# Too small: snapshots are written all the time
# Too large: a restart replays a long log
# Value: a whole number, 100 to 100000000; in entries
# Environment: RINGKV_SNAPSHOT_ENTRIES
#snapshot.entries: 100000

# A replica takes a snapshot after about so many bytes of log: more if its state is large.
# Too small: snapshots are written all the time
# Too large: the log takes disk space, and a restart replays it
# Value: a size such as 64KiB or 4MiB, 1MiB to 1TiB
# Environment: RINGKV_SNAPSHOT_LOG_SIZE
#snapshot.log-size: 64MiB

# A replica in which anything happened takes a snapshot about this often, a leader a quarter later.
# Too small: quiet replicas write snapshots all the time
# Too large: quiet replicas keep old logs
# Value: a duration such as 300ms or 5s, 10s to 30d
# Environment: RINGKV_SNAPSHOT_AGE
#snapshot.age: 1h

# Most bytes per second that this server sends of snapshots: replicas that move to other servers, or
# have fallen far behind.
# Too small: moves and repairs take long
# Too large: moves and repairs slow down the requests of clients meanwhile
# Value: a size such as 64KiB or 4MiB, 1MiB to 16GiB
# Environment: RINGKV_SNAPSHOT_TRANSFER_RATE
#snapshot.transfer-rate: 32MiB

# ---- disk ----

# From so much used space of the disk on, by whomever, writes that need space are refused with
# READ_ONLY; deletes and reads go on. They are taken again 2 percent below. 100 = never.
# Too small: space is left unused
# Too large: a log that cannot be written ends the process
# Value: a whole number, 1 to 100; in percent
# Environment: RINGKV_DISK_READ_ONLY
#disk.read-only: 90

# With so much free space a disk is never too full, whatever its size; 0 = the percentage alone
# decides.
# Too small: large disks count as full early
# Too large: snapshots and repairs may find no room
# Value: a size such as 64KiB or 4MiB, 0B to 64TiB
# Environment: RINGKV_DISK_ENOUGH_FREE
#disk.enough-free: 20GiB

# ---- manager ----

# Time between two reports to the manager; well below its suspect-after.
# Too small: the manager is busy listening
# Too large: the server is suspected without reason
# Value: a duration such as 300ms or 5s, 50ms to 10s
# Environment: RINGKV_MANAGER_HEARTBEAT
#manager.heartbeat: 500ms

# ---- probe ----

# How many other servers this one asks whether they are there, to tell the manager; 0 for none.
# Too small: a broken link between a server and the manager is taken for a death
# Too large: work without effect
# Value: a whole number, 0 to 16; in servers
# Environment: RINGKV_PROBE_TARGETS
#probe.targets: 3

# How often it asks each of them; well below the manager's suspect-after.
# Too small: work without effect
# Too large: silence is noticed late
# Value: a duration such as 300ms or 5s, 100ms to 1m
# Environment: RINGKV_PROBE_PERIOD
#probe.period: 1s

# An answer that takes longer is none.
# Too small: every pause counts as silence
# Too large: silence is noticed late
# Value: a duration such as 300ms or 5s, 50ms to 1m
# Environment: RINGKV_PROBE_TIMEOUT
#probe.timeout: 1s

# ---- general ----

# How long handing leadership away may take when the process stops in good order.
# Too small: clients notice the stop
# Too large: the stop takes long when no other replica can lead
# Value: a duration such as 300ms or 5s, 0s to 5m
# Environment: RINGKV_STOP_TIMEOUT
#stop-timeout: 5s

# Threads for all connections. One coalesces best; more only where one is saturated.
# Value: a whole number, 1 to 64; in threads
# Environment: RINGKV_EVENT_LOOP_THREADS
#event-loop-threads: 1

# Holds another text after each start of the host. After a crash it tells whether only this process
# died, or the host with all that was not written through. Without such a file the latter is
# assumed; one that stays the same over a crash of the host is not safe.
# Value: a path
# Environment: RINGKV_BOOT_ID_FILE
#boot-id-file: /proc/sys/kernel/random/boot_id
