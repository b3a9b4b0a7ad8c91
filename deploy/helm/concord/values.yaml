# The guide is docs/operate/kubernetes.md.

# 1, 3, 5 or 7 members. New ones join by themselves. Before you lower it, run 'concord cluster remove'.
replicas: 3

image:
  # Where you pushed concord-server, concord-gateway and concord-agent, such as registry.example.com/platform.
  registry: ""
  # Default: the chart's appVersion.
  tag: ""
  pullSecrets: []

# Names of your own Secrets. For an empty name, the first installation generates an immutable Secret, which upgrades and
# 'helm uninstall' keep. 'helm template' and Argo CD cannot read it back, so name your own there.
secrets:
  # Key 'password'. It counts only when the cluster is founded.
  rootPassword: ""
  # Key 'master.key', from 'concord secrets keygen'. Keep a copy outside Kubernetes: a restore needs it.
  masterKey: ""
  # Keys 'tls.crt', 'tls.key' and 'ca.crt', for the Service and for *.NAME-members.NAMESPACE.svc.cluster.local.
  tls: ""
  # The same keys, for that wildcard, with serverAuth and clientAuth. Its holder can read and change everything.
  peerTls: ""
  # Key 'gossip.keys', from 'concord keyring generate'. Only agents need it. 'keyring add' cannot change it.
  gossip: ""

tls:
  # For clients. Members always use mutual TLS.
  enabled: true
  # More DNS names for the generated certificate. They count only when it is generated.
  extraNames: []

# Kubernetes refuses later changes of these.
storage:
  size: 8Gi
  className: ""

# Health checks and the gateway may connect to instances in these networks. Narrow them to your pods' range.
podNetworks: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
clusterDomain: cluster.local
# "[::]" for IPv6.
listenAddress: 0.0.0.0
# Lets only members reach the peer port.
networkPolicy: true
# More TCP ports that it opens to everybody. Istio's ambient mode needs [15008].
networkPolicyPorts: []

service:
  type: ClusterIP
  annotations: {}
  # For listeners that 'flags' opens, such as { name: redis, port: 6379 }.
  extraPorts: []

backup:
  # s3://BUCKET/PREFIX, or /backups with a claim. Empty: no scheduled backups.
  to: ""
  interval: 1h
  keep: 48
  # A Secret with AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, outside Amazon, AWS_ENDPOINT_URL.
  # With IRSA, set serviceAccountName instead.
  envSecret: ""
  # A PersistentVolumeClaim that all members mount at /backups, so it needs ReadWriteMany. User 1654 must be able
  # to write to it.
  claim: ""

# Clear these again after the recovery. Changing them restarts no pod.
recovery:
  # One backup, such as s3://BUCKET/PREFIX/NAME.snapshot. It is read only if all volumes are empty.
  restoreFrom: ""
  # The pod that continues alone at its next start, if most others run with empty volumes.
  forceNewCluster: ""

monitoring:
  # These two need the Prometheus Operator, and the alerts need the monitor.
  podMonitor: false
  alerts: false
  # A ConfigMap with the label that Grafana's sidecar looks for.
  dashboard: false
  # The labels that your Prometheus selects, such as { release: prometheus }.
  labels: {}

# More flags of concord-server, such as { log-format: json }, and the files and variables that they need.
flags: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 2Gi }
# Two members on one node would both be lost with it. false allows that, for a test cluster.
oneMemberPerNode: true
nodeSelector: {}
tolerations: []
podAnnotations: {}
priorityClassName: ""
serviceAccountName: ""

# Also for the gateway, the agent and the sync. On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

gateway:
  enabled: false
  replicas: 2
  # A Secret with the key 'token', from 'concord token create'. The pods wait until it exists.
  tokenSecret: ""
  # A Secret with 'tls.crt' and 'tls.key'. With it, the Service has port 443 instead of 80.
  tlsSecret: ""
  service:
    type: ClusterIP
    annotations: {}
  flags: {}
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []

# One on each node, in the node's network. Only the node's processes and pods with hostNetwork reach it, at
# 127.0.0.1:2378, and they all get the rights of its token. Pod security admits it only in a privileged namespace.
agent:
  enabled: false
  # As for the gateway.
  tokenSecret: ""
  # MetalLB and others use 7946 on the nodes.
  gossipPort: 7947
  flags: {}
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []

# Gives annotated Deployments and StatefulSets their settings. The guide is docs/connect/kubernetes.md.
sync:
  enabled: false
  # One is active. Without a second one, a slow restart aborts running rollouts.
  replicas: 2
  # They must exist. 'shop' signs in as its ServiceAccount concord-reader, which needs a trust rule.
  # 'shop=orders/prod,billing' reads only those applications, with tokenSecret.
  namespaces: []
  # As for the gateway.
  tokenSecret: ""
  flags: {}
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []
