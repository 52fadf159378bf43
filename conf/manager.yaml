# RingKV manager: all settings with their defaults.
#
# Remove the # in front of a setting to change it. A flag wins over the environment, the environment
# over this file. Keys may also be nested. An unknown key is an error.

# ---- general ----

# Directory of everything this manager keeps. One process at a time; made if missing.
# Value: a path
# Environment: RINGKV_DATA
#data: data/manager

# Name for people, such as m1. Empty: one is chosen when the cluster is created.
# Value: text
# Environment: RINGKV_LABEL
#label: ""

# Client addresses of any managers or servers of a cluster in which this manager shall stand by: it
# becomes a member when one is down or an operator adds it. Empty: it waits for cluster bootstrap.
# Value: a list, separated by commas, of: text
# Environment: RINGKV_JOIN
#join: ""

# Address to listen on. There is no TLS yet: keep to networks you trust.
# Value: text
# Environment: RINGKV_LISTEN_HOST
#listen-host: 127.0.0.1

# Host under which servers, clients and other managers reach this one; fixed once the cluster
# exists. Empty: as listen-host.
# Value: text
# Environment: RINGKV_ADVERTISE_HOST
#advertise-host: ""

# First port: +0 clients and operators, +1 servers, +2 Raft. 0: any free ports, written to run.json.
# Value: a whole number, 0 to 65533
# Environment: RINGKV_BASE_PORT
#base-port: 8400

# ---- liveness ----

# How often the leader looks at who is silent. A tick counts twice its length at most, so that the
# leader accuses nobody of its own sleep.
# Too small: work without effect
# Too large: silence is noticed late
# Value: a duration such as 300ms or 5s, 10ms to 10s
# Environment: RINGKV_LIVENESS_TICK
#liveness.tick: 500ms

# ---- general ----

# A server silent for so long is shown as SUSPECT; nothing is done about it yet.
# Too small: every pause of a garbage collector shows
# Too large: people learn late
# Value: a duration such as 300ms or 5s, 100ms to 10m
# Environment: RINGKV_SUSPECT_AFTER
#suspect-after: 3s

# A server silent for so long is declared DOWN. If more than a third fall silent at once, not before
# ten times as long.
# Too small: a restart costs a copy of all the server's data
# Too large: shards have a replica less for long after a crash
# Value: a duration such as 300ms or 5s, 200ms to 1d
# Environment: RINGKV_DOWN_AFTER
#down-after: 1m

# ---- member ----

# A member of the manager group that does not answer its leader for so long is DOWN, and a standby
# takes its place.
# Too small: a restart costs a member its place
# Too large: the group survives a loss less for long after a crash
# Value: a duration such as 300ms or 5s, 200ms to 1d
# Environment: RINGKV_MEMBER_REPLACE_AFTER
#member.replace-after: 1m

# A change of one member that takes longer is given up.
# Too small: members are never added because of an election
# Too large: what hangs is noticed late
# Value: a duration such as 300ms or 5s, 1s to 1h
# Environment: RINGKV_MEMBER_CHANGE_TIMEOUT
#member.change-timeout: 30s

# ---- operation ----

# Most replicas that one server gives away or is given at a time.
# Too small: repair and balance take long
# Too large: clients feel the copying
# Value: a whole number, 1 to 100; in replicas
# Environment: RINGKV_OPERATION_PER_SERVER
#operation.per-server: 2

# Most shards whose replicas change at a time, altogether; more in a large cluster, see
# operation.servers-per-change.
# Too small: repair and balance take long
# Too large: the network is full of copies
# Value: a whole number, 1 to 1000; in shards
# Environment: RINGKV_OPERATION_PER_CLUSTER
#operation.per-cluster: 8

# Most shards whose leader is moved at a time, altogether; more in a large cluster, see
# operation.servers-per-change.
# Too small: leaders are evened out slowly
# Too large: many shards pause for a moment at once
# Value: a whole number, 1 to 1000; in shards
# Environment: RINGKV_OPERATION_LEADER_TRANSFERS
#operation.leader-transfers: 8

# One shard may change at a time for each so many living servers, where that is more than
# operation.per-cluster or operation.leader-transfers say.
# Too small: the network is full of copies
# Too large: repair and balance take long in large clusters
# Value: a whole number, 1 to 100000; in servers
# Environment: RINGKV_OPERATION_SERVERS_PER_CHANGE
#operation.servers-per-change: 5

# A new replica must have all data of its shard after so long, and 1 s more for each 4 MiB of it, or
# the operation is undone and tried again.
# Too small: replicas are not copied over slow links
# Too large: a copy that hangs is noticed late
# Value: a duration such as 300ms or 5s, 1s to 1d
# Environment: RINGKV_OPERATION_ADD_TIMEOUT
#operation.add-timeout: 10m

# The same for every other step of an operation.
# Too small: operations are undone because of an election
# Too large: what hangs is noticed late
# Value: a duration such as 300ms or 5s, 1s to 1h
# Environment: RINGKV_OPERATION_STEP_TIMEOUT
#operation.step-timeout: 30s

# A shard on which an operation has failed is left alone for so long.
# Too small: what cannot succeed is tried for ever
# Too large: repair waits
# Value: a duration such as 300ms or 5s, 1s to 1d
# Environment: RINGKV_OPERATION_RETRY_AFTER
#operation.retry-after: 30s

# Replicas and leaders are evened out when no server has come, gone or started anew for so long.
# Repairs do not wait.
# Too small: leaders move while servers are restarted in turn
# Too large: a new server stays empty for long
# Value: a duration such as 300ms or 5s, 1ms to 1d
# Environment: RINGKV_OPERATION_BALANCE_AFTER
#operation.balance-after: 5s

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

# The manager's log is not opened with less free disk space than this.
# Too small: the disk fills up while the manager runs
# Too large: the manager does not start although there is room
# Value: a size such as 64KiB or 4MiB, 0B to 1TiB
# Environment: RINGKV_DISK_FREE_SPACE_MIN
#disk.free-space-min: 64MiB

# ---- general ----

# How long handing leadership away may take when the process stops in good order.
# Too small: the others wait for an election
# Too large: the stop takes long when no other manager can lead
# Value: a duration such as 300ms or 5s, 1ms to 5m
# Environment: RINGKV_STOP_TIMEOUT
#stop-timeout: 3s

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
