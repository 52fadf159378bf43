# The values of conf/kubernetes/ringkv.yaml. A published manifest can hold no keys, and applying it to a running cluster
# must neither lock out its clients nor open further ports.
tls: {keySecret: ringkv-key}
# A new cluster then requires users, and the first node of an open one stops until its operator has decided.
settings: {auth.mode: auto}
etcd: {enabled: false}
redis: {enabled: false}
networkPolicy: {enabled: false}
monitoring: {enabled: false}
# With the name of an existing claim, the chart renders none.
backup: {enabled: false, existingClaim: none}
