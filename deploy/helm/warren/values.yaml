# Values of the chart. They have the same names as in common charts for RabbitMQ if they have the same meaning.
# Helm refuses values that this chart does not have: values.schema.json lists them all.

nameOverride: ""
fullnameOverride: ""

image:
  registry: ""
  repository: warren
  tag: ""            # The chart's appVersion if empty.
  digest: ""         # sha256:...; if set, the tag is ignored.
  pullPolicy: IfNotPresent
  pullSecrets: []    # Names of secrets.

# 1 for development; 3 or 5 for production. Scaling down needs preparation: docs/kubernetes.md
replicaCount: 3

auth:
  username: admin
  # If empty, the installation generates a password, and upgrades keep it. Tools that only render the chart, such as
  # Argo CD, cannot read the existing password. With them, use secrets of your own.
  password: ""
  # A secret of your own with the password, and its key.
  existingPasswordSecret: ""
  existingSecretPasswordKey: rabbitmq-password
  # The secret that nodes use to authenticate each other. Generated if empty.
  erlangCookie: ""
  existingErlangSecret: ""
  existingSecretErlangKey: rabbitmq-erlang-cookie
  # A second secret that nodes accept while the first one is changed: docs/kubernetes.md
  acceptedErlangCookie: ""
  # With existingErlangSecret: its key for that second secret. The key must exist, and may be empty.
  existingSecretAcceptedErlangKey: ""
  tls:
    # Clients connect to port 5671. The secret has the keys tls.crt, tls.key and ca.crt.
    enabled: false
    existingSecret: ""
    failIfNoPeerCert: false   # true: clients must have a certificate that ca.crt has signed.
    # true: clients and browsers can only connect with TLS. The web UI is then at port 15671.
    only: false
    # A secret with the keys tls.crt, tls.key and ca.crt. If set, connections between nodes use TLS. The certificate
    # must be valid for the names of all pods: warren-0, warren-1, ...
    peerSecret: ""
    # To add peerSecret to a running cluster, upgrade three times: with accept, with connect, and with require.
    peerMode: require

clustering:
  # What a node does when it cannot reach a majority: pause_minority, autoheal or ignore. See docs/clusters.md.
  partitionHandling: pause_minority
  # For slow networks: multiplies the times of the failure detector and of the leases. A failover takes as much longer.
  timeoutFactor: 1

# The stream protocol. auth.tls applies to it. AMQP clients can use streams without it.
stream:
  enabled: true
  # The host that clients are told to connect to. Empty: each pod's own name, which works within Kubernetes. For
  # clients outside, give the name of the service's load balancer; the ports are then those of the service.
  advertisedHost: ""

# STOMP, and STOMP over WebSocket, which also enables STOMP. auth.tls applies to both.
stomp:
  enabled: false
webStomp:
  enabled: false
# MQTT, and MQTT over WebSocket, which also enables MQTT. auth.tls applies to both.
mqtt:
  enabled: false
  # For stored sessions. With classic, a session is unavailable while the node of its queue is down.
  durableQueueType: quorum
webMqtt:
  enabled: false
# AMQP 1.0 over WebSocket.
webAmqp:
  enabled: false

# One of two sites: an active cluster, or its standby. See docs/disaster-recovery.md.
standby:
  # active or standby; empty: there is no other site. It only applies to a cluster that has never been paired, or has
  # lost its volumes. So set it to standby at both sites once they are paired. A cluster with queues does not become one.
  firstRole: ""
  # A secret with the same random text at both sites, of at least 32 bytes; and its key.
  existingSecret: ""
  existingSecretKey: secret
  peers: []   # HOST:PORT of the other site's service NAME-standby.
  # For the other site. Use the type LoadBalancer if that runs in another Kubernetes cluster.
  service: {type: ClusterIP, port: 25682, annotations: {}}

# A CronJob that writes and verifies a backup of all definitions and messages: docs/kubernetes.md
backup:
  enabled: false
  schedule: "0 3 * * *"
  keepFor: ""   # Such as 7d: each time within this duration stays restorable.
  keep: 3   # So many backups stay in any case.
  onStandby: false   # Also take backups while this site is the standby.
  maxAge: 26h   # The alert WarrenBackupOverdue fires if there was no backup for this long. Change it with the schedule.
  # A secret with the key `key`, to encrypt the backups. Keep a copy of it outside of Kubernetes.
  existingKeySecret: ""
  # The job reaches the nodes with mutual TLS. A secret with ca.crt, tls.key and a tls.crt for the name NAME-admin.
  # Generated if empty, and valid for ten years. With Argo CD, use a secret of your own.
  existingAdminSecret: ""
  s3:
    url: ""   # s3://BUCKET/PREFIX. Each site needs a prefix of its own.
    # A secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and if needed AWS_REGION and AWS_ENDPOINT_URL.
    existingSecret: ""
  # The volume for the backups, unless s3.url is set.
  persistence: {existingClaim: "", storageClass: "", size: 32Gi}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

# Lines to add to the configuration, in the syntax of rabbitmq.conf. For LDAP and OAuth 2, see docs/authentication.md.
# For the quotas of new virtual hosts (default_limits), see docs/quotas.md.
extraConfiguration: ""

# Definitions that are imported at every start: a secret with the key load_definition.json. If they contain users,
# auth.username is not created, as in RabbitMQ.
loadDefinition:
  enabled: false
  existingSecret: ""

# Publishers are blocked while a node uses more than this fraction of its memory limit. With the type absolute, the
# value is a size, such as 2GB.
memoryHighWatermark: {type: relative, value: 0.6}
# Publishers are blocked while the disk of a node has less free space than this size. A number below 1000 is a
# multiple of its memory limit.
diskFreeLimit: 1GiB

persistence:
  enabled: true
  storageClass: ""   # Use a class with SSDs and allowVolumeExpansion. Empty: the cluster's default class.
  accessModes: [ReadWriteOnce]
  size: 8Gi          # To change it later: docs/kubernetes.md
  annotations: {}
persistentVolumeClaimRetentionPolicy:
  whenDeleted: Retain
  whenScaled: Retain

resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 1Gi}
# For the pods that check the configuration before an upgrade, and the cluster in `helm test`.
hookResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 128Mi}

service:
  type: ClusterIP
  annotations: {}
  ports:
    amqp: 5672
    amqpTls: 5671
    manager: 15672
    managerTls: 15671
    stream: 5552
    streamTls: 5551
    mqtt: 1883
    mqttTls: 8883
    webMqtt: 15675
    webMqttTls: 15676
    stomp: 61613
    stompTls: 61614
    webStomp: 15674
    webStompTls: 15673
    webAmqp: 15678
    webAmqpTls: 15677

# For the web UI and the HTTP API.
ingress:
  enabled: false
  hostname: rabbitmq.local
  ingressClassName: ""
  annotations: {}
  tls: false
  existingSecret: ""   # With the certificate. HOSTNAME-tls if empty, as cert-manager creates it.

# hard: never two pods on one host. soft: only if there is no other host.
podAntiAffinityPreset: hard
# Pods are distributed over zones. ScheduleAnyway: if possible. DoNotSchedule: always.
zoneSpread: ScheduleAnyway
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

pdb:
  create: true
  maxUnavailable: 1

# Before a pod stops, it waits until all queues keep their majority without it. This time limits the wait, so keep it
# long.
terminationGracePeriodSeconds: 604800

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

startupProbe: {periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 300}
readinessProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}
# Fails only if an event loop hangs; never because other nodes are missing.
livenessProbe: {enabled: true, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}

networkPolicy:
  enabled: true
  # The peers that can connect, as lists in the format of a NetworkPolicy: clients to their ports, operators to the UI
  # and the HTTP API, monitoring to the metrics, the other site to the port 25682. Empty: all peers. Only nodes can
  # connect to the port for nodes.
  clients: []
  operators: []
  monitoring: []
  otherSite: []

# Objects of the Prometheus operator.
metrics:
  serviceMonitor: {enabled: false, interval: 15s, scrapeTimeout: 14s, labels: {}}
  # runbookUrl: where your operators find docs/troubleshooting.md. Each alert links to its section.
  prometheusRule: {enabled: false, labels: {}, runbookUrl: docs/troubleshooting.md}

extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
