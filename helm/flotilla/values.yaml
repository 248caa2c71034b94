# How many nodes, 100 at most. New nodes join and get replicas. Surplus nodes are first removed from the cluster.
replicas: 3

# How many nodes form the cluster at its first start: 1, 3 or 5. Chosen once.
founders: 3

security:
  # With enforce all is encrypted, and callers log in. With none whoever reaches a node may do everything. Between them: observe.
  mode: enforce
  # A Secret of yours with cluster.pem, and metrics-token for Prometheus. Empty: the first pod creates one.
  secret: ""
  certManager:
    # The issuer of cert-manager that signs the nodes' certificate, in place of a cluster file. It must fill in ca.crt.
    issuer: ""
    # Issuer, ClusterIssuer, or the kind of an external issuer.
    kind: Issuer
    # Another one for an external issuer.
    group: cert-manager.io
  # With cert-manager: a Secret of yours with the key metrics-token, by which Prometheus reads metrics.
  metricsSecret: ""
  # Pods log in with a token of their service account, for the audience flotilla.
  serviceAccounts: false
  oidc:
    # The https address of an identity provider whose tokens count. Empty: none.
    issuer: ""
    # For whom its tokens must be issued.
    audience: flotilla
    # The claim that has a caller's roles, such as groups. Empty: none.
    rolesClaim: ""
  # The certificate, as PEM text, of a CA whose client certificates count as logins. Empty: none.
  userCa: ""
  # Further names by which clients call the cluster, such as a load balancer's. They are put into the nodes' certificates.
  names: []

image:
  # Where docker/build.sh pushed it, or another place.
  repository: flotilla/flotilla
  # Empty: the chart's appVersion.
  tag: ""
  # Such as sha256:...; wins over the tag.
  digest: ""
  # Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent
  # Names of secrets, for example [{name: registry}].
  pullSecrets: []

resources:
  # What a node is sure to have.
  requests: {cpu: "1", memory: 2Gi}
  # Heap and direct memory take 30 % each, the store a quarter of the heap: at least 1Gi. No limit of cpu: it stalls elections.
  limits: {memory: 2Gi}

storage:
  # Of each node, for events and Raft logs. An upgrade cannot change it: the README says how to grow.
  size: 20Gi
  # Of the volumes; an upgrade cannot change it, either. Empty: the cluster's default.
  className: ""
  # Volumes stay when the release is deleted.
  retainOnDelete: true

# Keys of a node's configuration, as in its YAML: {topics: {retention-time: 3d}}. What the chart sets itself is refused.
config: {}

# The label of a pod that says where it stands; replicas of a partition avoid sharing one. Empty: nobody knows.
rackLabel: topology.kubernetes.io/zone

# Added to every node's Java flags; what stands here wins.
javaOptions: ""

console:
  # The web console of each node: at port 9098 over HTTPS, with a login; at port 9096 if security.mode is none.
  enabled: true
  # With security.mode none: whether the console may change anything, for whoever reaches the port could. Else rules decide.
  actions: false
  # Names by which browsers may call it, such as an ingress's; others are refused.
  hosts: []

probes:
  # How long a node may take to read its logs at its start before it is given up.
  startupMinutes: 60

stop:
  # Seconds for services to learn that a pod leaves, before SIGTERM; it serves on meanwhile.
  waitSeconds: 5
  # Seconds after SIGTERM until a pod is killed. A node takes about 5, and up to 30 more while another one is being rebuilt.
  killAfterSeconds: 60

# RollingUpdate, one node after the other by itself; or OnDelete, when somebody deletes its pod.
updateStrategy: RollingUpdate

disruption:
  # Nodes that may be down at once for drained machines; a majority must stay: 1 of 3, 2 of 5.
  maxUnavailable: 1

service:
  # Of the address that clients begin with: ClusterIP, NodePort or LoadBalancer. The last two leave the console out.
  type: ClusterIP
  # For the cloud's load balancer, mostly.
  annotations: {}
  # With NodePort or LoadBalancer: the port of every machine, 30000 to 32767. 0: any that is free.
  nodePort: 0
  # With LoadBalancer: who is let in, for example [10.0.0.0/8]. Empty: everybody.
  sourceRanges: []

networkPolicy:
  # Raft for the nodes alone; the rest for those below.
  enabled: true
  # Who reaches gRPC and the console at 9098, as peers of a NetworkPolicy. Empty: everybody.
  allowFrom: []
  # Who reaches port 9096: Prometheus, and an ingress to an open cluster's console. Empty: the kubelet alone.
  httpFrom: []

monitoring:
  serviceMonitor:
    # Needs the Prometheus operator.
    enabled: false
    # How often each node is asked.
    interval: 30s
    # By which the operator finds it.
    labels: {}
  rules:
    # Alerts, as a PrometheusRule; needs the Prometheus operator.
    enabled: false
    # By which the operator finds them.
    labels: {}
    # The https address at which you publish ALERTS.md, for runbook_url. Empty: it is put beside, and each alert says where.
    runbookBase: ""
  dashboard:
    # For Grafana, as a ConfigMap.
    enabled: false
    # By which Grafana's sidecar finds it.
    labels: {grafana_dashboard: "1"}

serviceAccount:
  # Made for the nodes; it may create Secrets if the chart makes the cluster file, and nothing else.
  create: true
  # Of one that exists, with create: false. Empty: the release's, or default.
  name: ""
  # For the cloud's identities, mostly.
  annotations: {}

pod:
  # Beside the configuration's checksum.
  annotations: {}
  # Beside the chart's own.
  labels: {}
  # Labels that a machine must have.
  nodeSelector: {}
  # Taints that are put up with.
  tolerations: []
  # Empty: nodes avoid sharing a machine.
  affinity: {}
  # Empty: nodes are spread over zones where that is possible.
  topologySpreadConstraints: []
  # Of a PriorityClass that exists. Empty: the cluster's default.
  priorityClassName: ""
  # Added to the pod's own, and wins: user and group 10001, not root, seccomp's default profile.
  securityContext: {}

extra:
  # Environment variables of every node, as of a container; FLOTILLA_TOPICS_RETENTION_TIME sets topics.retention-time.
  env: []
  # Volumes of every pod, for the mounts below.
  volumes: []
  # Where they are mounted.
  mounts: []
  # Whole objects to be made with the release, as templates: an ingress, a secret's request.
  objects: []

# The chart's part of every name, behind the release's. Empty: flotilla.
nameOverride: ""

# The whole name. Never changed later: volumes have it.
fullnameOverride: ""

# On everything that is made.
commonLabels: {}
