# RingKV manager: all settings with their defaults.
#
# Remove the # in front of a setting to change it. A flag overrides the environment, and the
# environment overrides this file. Keys may also be nested. An unknown key is an error.

# ---- general ----

# Data directory of this manager; created if missing. Only one process can use it at a time.
# Value: a path
# Environment: RINGKV_DATA
#data: data/manager

# Human-readable name, such as s1 or m1, unique in the cluster. If empty, a new node takes the name
# of its host, and the managers name any other process.
# Value: up to 63 letters, digits, dots, dashes and underscores
# Environment: RINGKV_LABEL
#label: ""

# Client addresses of any managers or servers of an existing cluster, which this manager joins as a
# standby. It becomes a member when a member is down or an operator adds it. If empty, the manager
# waits for cluster bootstrap. A member uses these addresses to find managers that have moved.
# Value: a comma-separated list of: host:port
# Environment: RINGKV_JOIN
#join: ""

# Address to listen on. Any other than loopback needs a key, the TLS files or tls.mode off.
# Value: text
# Environment: RINGKV_LISTEN_HOST
#listen-host: 127.0.0.1

# Host at which clients, servers and managers reach this process. If empty, listen-host is used.
# Value: text
# Environment: RINGKV_ADVERTISE_HOST
#advertise-host: ""

# First of four ports: +0 for clients, +1 for other members, +2 for Raft, +3 for HTTP. With 0, free
# ports are chosen and written to run.json.
# Value: a whole number, 0 to 65533
# Environment: RINGKV_BASE_PORT
#base-port: 8400

# ---- liveness ----

# How often the leading manager checks for missed heartbeats. One tick counts as at most twice this
# interval, so that a pause of the manager itself does not make servers look unresponsive.
# Too small: unnecessary work
# Too large: unresponsive servers are detected late
# Value: a duration such as 300ms or 5s, 10ms to 10s
# Environment: RINGKV_LIVENESS_TICK
#liveness.tick: 500ms

# ---- general ----

# A server that sends no heartbeat for this long is shown as SUSPECT. No action is taken yet.
# Too small: every garbage collection pause is reported
# Too large: operators learn of failures late
# Value: a duration such as 300ms or 5s, 100ms to 10m
# Environment: RINGKV_SUSPECT_AFTER
#suspect-after: 3s

# A server that sends no heartbeat for this long is declared DOWN. If more than a third of the
# servers become unresponsive at once, the manager waits ten times as long.
# Too small: a restart after a crash causes all of the server's data to be copied
# Too large: shards stay under-replicated for longer after a crash
# Value: a duration such as 300ms or 5s, 200ms to 1d
# Environment: RINGKV_DOWN_AFTER
#down-after: 1m

# A server that shuts down gracefully keeps its replicas for this long, even if it is DOWN, so that
# a reboot copies no data. With 0s, they are rebuilt after down-after, as after a crash.
# Too small: a reboot causes all of the server's data to be copied
# Too large: shards stay under-replicated for longer if a stopped server does not return
# Value: a duration such as 300ms or 5s, 0s to 1d
# Environment: RINGKV_RESTART_GRACE
#restart-grace: 5m

# ---- member ----

# A member of the manager group that does not respond to its leader for this long is declared DOWN
# and is replaced by a standby.
# Too small: a member is replaced when it restarts
# Too large: the group tolerates one failure fewer for longer after a crash
# Value: a duration such as 300ms or 5s, 200ms to 1d
# Environment: RINGKV_MEMBER_REPLACE_AFTER
#member.replace-after: 1m

# Timeout for adding or removing one member of the manager group.
# Too small: an election is enough to make adding a member fail
# Too large: a stuck change is detected late
# Value: a duration such as 300ms or 5s, 1s to 1h
# Environment: RINGKV_MEMBER_CHANGE_TIMEOUT
#member.change-timeout: 30s

# ---- operation ----

# Maximum number of replicas that move to or from one server at a time.
# Too small: repair and rebalancing are slow
# Too large: copying slows down client requests
# Value: a whole number, 1 to 100; in replicas
# Environment: RINGKV_OPERATION_PER_SERVER
#operation.per-server: 2

# Maximum number of shards in the cluster whose replicas change at a time. The limit is higher in a
# large cluster; see operation.servers-per-change.
# Too small: repair and rebalancing are slow
# Too large: copying saturates the network
# Value: a whole number, 1 to 1000; in shards
# Environment: RINGKV_OPERATION_PER_CLUSTER
#operation.per-cluster: 8

# Maximum number of concurrent leadership transfers in the cluster. The limit is higher in a large
# cluster; see operation.servers-per-change.
# Too small: leaders are rebalanced slowly
# Too large: many shards pause briefly at the same time
# Value: a whole number, 1 to 1000; in shards
# Environment: RINGKV_OPERATION_LEADER_TRANSFERS
#operation.leader-transfers: 8

# Allows one concurrent shard change per this many live servers, if that gives a higher limit than
# operation.per-cluster or operation.leader-transfers.
# Too small: copying saturates the network
# Too large: repair and rebalancing are slow in large clusters
# Value: a whole number, 1 to 100000; in servers
# Environment: RINGKV_OPERATION_SERVERS_PER_CHANGE
#operation.servers-per-change: 5

# Time within which a new replica must have all data of its shard, plus 1 s for each 4 MiB of data.
# Otherwise the operation is rolled back and retried.
# Too small: replicas cannot be copied over slow links
# Too large: a stuck copy is detected late
# Value: a duration such as 300ms or 5s, 1s to 1d
# Environment: RINGKV_OPERATION_ADD_TIMEOUT
#operation.add-timeout: 10m

# Timeout for each step of an operation other than copying a replica. When it expires, the operation
# is rolled back and retried.
# Too small: an election is enough to roll an operation back
# Too large: a stuck step is detected late
# Value: a duration such as 300ms or 5s, 1s to 1h
# Environment: RINGKV_OPERATION_STEP_TIMEOUT
#operation.step-timeout: 30s

# How long the manager waits after a failed operation before it starts another one on that shard.
# Too small: operations that cannot succeed are retried constantly
# Too large: repairs are delayed
# Value: a duration such as 300ms or 5s, 1s to 1d
# Environment: RINGKV_OPERATION_RETRY_AFTER
#operation.retry-after: 30s

# Replicas and leaders are rebalanced only after no server has joined, left or restarted for this
# long. Repairs do not wait.
# Too small: leaders move during a rolling restart
# Too large: a new server stays empty for longer
# Value: a duration such as 300ms or 5s, 1ms to 1d
# Environment: RINGKV_OPERATION_BALANCE_AFTER
#operation.balance-after: 5s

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

# ---- general ----

# Maximum time for transferring leadership during a graceful shutdown. Before that, a server waits
# at most as long for the replies to its clients.
# Too small: requests wait for an election
# Too large: the shutdown is slow when no other member can lead
# Value: a duration such as 300ms or 5s, 1ms to 5m
# Environment: RINGKV_STOP_TIMEOUT
#stop-timeout: 3s

# Number of network threads for all connections. One thread batches best; add more only if it is
# saturated.
# Value: a whole number, 1 to 64; in threads
# Environment: RINGKV_EVENT_LOOP_THREADS
#event-loop-threads: 1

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
