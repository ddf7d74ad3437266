# docs/kubernetes.md explains these values. None of them holds a secret.

image:
  # Build docker/Dockerfile, and push it to a registry of your own.
  name: localhost/sherd:latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# The code of the namespace `default`, the cluster's DNS domain, and whether etcd is external are
# fixed at the first install.
code: "4+2"
clusterDomain: cluster.local

# At least K+M. Raising it adds nodes. Before you lower it, remove the nodes with `sherd node remove`.
replicas: 6

# How many servers may be evicted at once. null: half of the parity shards of `code`.
maxUnavailable: null

# The label of Kubernetes nodes that names a server's zone. "": no zones, and no ClusterRole.
zoneLabel: topology.kubernetes.io/zone

# Lets servers, and etcd members, share a host. That host's failure can then lose data.
shareHosts: false

# Makes new keys if the Secret of an existing cluster is gone.
replaceKeys: false

server:
  # max_memory is three quarters of the memory limit.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # The volume also takes the image of the memory tier.
  storage: {size: 10Gi, className: ""}
  # The time to save the memory tier. null: 30 s and 20 s for each GiB of memory, but at least 120 s.
  gracePeriodSeconds: null
  # Options of docs/configuration.md, such as `recovery_rate: 128MiB`.
  settings: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

gateway:
  replicas: 2
  serviceType: ClusterIP
  # A Secret of the type kubernetes.io/tls. "": a self-signed certificate from the first install.
  tlsSecret: ""
  # Turns TLS off, so that passwords and values cross the network in the clear.
  plaintext: false
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 2Gi}
  # Options of docs/gateway.md, such as `threads: 2`.
  settings: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

etcd:
  # With URLs, the chart starts no etcd of its own.
  external:
    urls: []
    # A Secret with ca.crt.
    caSecret: ""
    # A Secret with tls.crt and tls.key.
    clientSecret: ""
    # A Secret with username and password.
    userSecret: ""
  # `existing` while a member is replaced.
  initialClusterState: new
  # A member keeps its last 6000 writes in memory, which are 1.5 GiB with the largest Raft values.
  # Without Raft namespaces, a request of 256Mi and a limit of 1Gi are enough.
  resources:
    requests: {cpu: 100m, memory: 2Gi}
    limits: {memory: 3Gi}
  storage: {size: 4Gi, className: ""}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
