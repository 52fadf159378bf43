# Settings of a RingKV node, with their defaults. Remove the # in front of a setting to change it.
#
# A node also takes every other setting of server.yaml and manager.yaml, such as those of TLS.
# `ringkv node --help` describes them all.

# Data directory; created if missing.
#data: data/node

# The first nodes of the cluster, such as kv1,kv2,kv3; the same list on every host.
#peers: ""

# Instead of peers: any nodes of an existing cluster. With neither, the node is a store of its own.
#join: ""

# The file cluster.key of `ringkv init`. A node that other hosts can reach needs it, the TLS files of server.yaml, or tls.mode off.
#key: ""

# If empty, the node finds its address from peers or join, or else listens on default-listen-host.
#listen-host: ""
#advertise-host: ""
#default-listen-host: 127.0.0.1

# The port for clients. HTTP is on +3, and other nodes also use +1, +2, +6 and +7.
#base-port: 7400

# A name that is unique in the cluster (if empty, that of the host), and a failure domain such as a rack.
#label: ""
#zone: ""

# Used only when a cluster is formed. With 0, the number fits the nodes.
#initial.shards: 0
#initial.replication-factor: 0
#initial.auto-split: "on"

# How long an empty node listens for a cluster that it belonged to, before it may form a new one.
# A node on loopback without peers waits only if this is set.
#initial.wait: 2s

# Directory of a backup or archive from which a new cluster is filled. One of the peers needs it.
#restore: ""

# With restore from an archive: take the last point that is not after this time, such as 2026-03-01T14:30:00Z.
#at: ""
