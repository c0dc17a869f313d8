# Docs/Kubernetes.md says how to install this chart, and has the runbooks.
#
# NAME below is the name of the StatefulSet and of the clients' Service: the release's name, with "-jobboard" added unless it
# contains that word. A name that is too long or invalid for Kubernetes is shortened, and gets a hash.

image: jobboard:local
# Always, IfNotPresent or Never. Default: Kubernetes chooses by the tag.
imagePullPolicy: ""
# Such as [{name: registry}].
imagePullSecrets: []

# true starts the nodes with --upgrade, for data that is older than format 6. They must all restart together: follow
# "Upgrading older data" in Docs/Kubernetes.md. From format 6 on it has no effect.
upgrade: false

# 1, 3, 5 or 7 nodes. Changing it changes no members: follow "Growing" or "Shrinking" in Docs/Kubernetes.md.
size: 3
# The node of each pod, in order. Default: 1 to size. An id can't be reused, so growing again after shrinking needs new ones,
# such as [1, 2, 3, 6, 7].
nodeIds: []
# The cluster's name, which is stored in the data folders and can never change.
# Default: NAME.NAMESPACE, or only NAME if the two are equal.
clusterName: ""
# The DNS domain of Kubernetes.
clusterDomain: cluster.local
# The Services' IP families: [IPv6], or for dual-stack [IPv4, IPv6] or the reverse. The first can't change later.
# Default: the primary family of Kubernetes, and the nodes listen only on IPv4. Adding IPv6 restarts them, one at a time.
ipFamilies: []
# Further host names that clients use. The certificates must name them too.
hosts: []
# Further keys of the cluster file (Docs/Configuration.md), such as {log_level: debug, journal_days: 7}.
# Changing any but log_level restarts the nodes, one at a time.
settings: {}

# The Secret with access.json, ca.pem, and node-ID.pem and node-ID.key for each node. You create it. Default: NAME.
secret: ""

# These can't change after the installation.
storage:
  size: 10Gi
  # Default: the default storage class.
  className: ""

# A node keeps jobs in up to 40 % of the memory limit. Kubernetes also takes that limit as the request.
# Large details go to the volume instead (Docs/Operating.md#large-details).
resources:
  requests: {cpu: 500m}
  limits: {memory: 1Gi}

# How evenly the nodes are spread over zones: "preferred" or "required". With "required", machines without the label
# topology.kubernetes.io/zone get no node.
zones: preferred
# false lets nodes share a machine, whose failure can then lose the quorum.
onePerMachine: true
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
# true leaves the user and group ids of all pods to the platform. It must assign an fsGroup too, as OpenShift does.
omitUserIds: false
# How long Kubernetes caches DNS answers. Updates and evictions wait longer than this between two pods.
dnsCacheSeconds: 30
# How long a deleted pod keeps running while the quorum needs it, as in a rollout beside a dead machine. Default: a week.
# It doesn't wait if no other pod is ready, or if `jobboard check quorum` gives no answer.
# With Karpenter, keep it far below the NodePool's terminationGracePeriod, or drains ignore the disruption budget.
quorumWaitSeconds: 604800

# cert-manager issues and renews the nodes' certificate. The Secret above then needs only access.json.
# One certificate names all nodes. Clients trust ca.crt in the Secret NAME-tls, and must not get its other keys.
certManager:
  enabled: false
  # Such as {name: vault, kind: ClusterIssuer}. It must allow URI names, and everyone who can use it can act as a node.
  # Default: an authority for this release alone. It is renewed after almost seven years; give clients the new one before the
  # tenth year ends.
  issuerRef: {}
  duration: 2160h
  # true takes the trusted authorities from ca.pem in the Secret above: for an issuer that provides no ca.crt, and while you
  # replace the authority.
  ownCA: false

# For the Prometheus operator. JobboardNodeDown misses a pod that is not scheduled, so also alert on the StatefulSet's ready
# replicas.
podMonitor:
  enabled: false
  # A Secret whose key "token" has a token with the role read.
  tokenSecret: ""
  interval: 30s
  # Those by which your Prometheus selects PodMonitors.
  labels: {}

# Deploy/alerts.yml as a PrometheusRule. The rules cover all clusters that a Prometheus scrapes, so enable them in one release.
# Helm's note that they come from a symbolic link is harmless.
alerts:
  enabled: false
  labels: {}

# A CronJob that writes a backup to a volume, verifies it, and only then deletes the oldest. After a loss, it writes
# incomplete.backup and fails until you acknowledge that.
# The volume is in the same Kubernetes cluster, so copy its files elsewhere. JobboardBackupOld misses a failed verification, so
# also alert on failed Jobs. The claim may stay pending until the first run, which blocks `helm --wait`.
backup:
  enabled: false
  # A Secret whose key "token" has a token with the role admin.
  tokenSecret: ""
  schedule: "17 3 * * *"
  timeZone: Etc/UTC
  # How many files stay. The volume needs room for two more, each with an archive of up to a tenth of a node's disk.
  keep: 14
  # The most bytes per second.
  rate: 50MB
  # A run that takes longer fails.
  deadlineSeconds: 21600
  # Your own PersistentVolumeClaim. Default: a new one, NAME-backup, which neither Helm nor Argo CD deletes.
  existingClaim: ""
  storage:
    size: 50Gi
    className: ""
  # Verifying takes as much memory as a node. Default: the nodes' resources.
  resources: {}

# Only the nodes may reach the peer port. The backups, the workers below and these pods may reach the other ports.
# Outgoing connections are not limited.
networkPolicy:
  enabled: false
  # Entries of a NetworkPolicy's "from", for the client and HTTP ports. Default: all pods of the namespace.
  clients:
    - podSelector: {}
  # The same for the HTTP port alone, such as [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}].
  monitoring: []

# A Deployment of workers. They get JOBBOARD_NODES, JOBBOARD_URL, JOBBOARD_TLS_CA, JOBBOARD_TOKEN_FILE and JOBBOARD_WHO, which
# is the pod's name and starts with NAME-worker-. They can write only to /tmp and your volumes.
worker:
  enabled: false
  # A Secret whose key "token" has a token with the role work.
  tokenSecret: ""
  # Default: the nodes' image. With "run", it needs the jobboard program.
  image: ""
  # Either what `jobboard work` runs for each job, such as [/app/resize]...
  run: []
  # ...or your own worker, which uses one of the libraries.
  command: []
  # Such as [{name: JOBBOARD_WORK_CONCURRENCY, value: "4"}, {name: JOBBOARD_BOARD, value: mail}].
  env: []
  # Such as [{secretRef: {name: database}}].
  envFrom: []
  # As in a pod and its container. The chart's own volumes are named client and tmp.
  volumes: []
  volumeMounts: []
  # An existing account, whose settings decide whether the pods get its token. Default: they get none.
  serviceAccountName: ""
  podLabels: {}
  podAnnotations: {}
  replicas: 1
  # true leaves the number of replicas to an autoscaler.
  autoscaled: false
  # How long running jobs may take to finish when a pod stops. `jobboard work` reads it from JOBBOARD_WORK_DRAIN. So do the
  # libraries, unless your program sets its own grace period.
  drainSeconds: 60
  runAsUser: 10001
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  nodeSelector: {}
  tolerations: []
