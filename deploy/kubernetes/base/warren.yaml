# Generated from the Helm chart by deploy/kubernetes/render.py. Edit the chart, or write an overlay.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: warren
      app.kubernetes.io/instance: warren
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: amqp}, {port: amqps}, {port: stream}]
    - ports: [{port: management}]
    - ports: [{port: prometheus}]
    # Only nodes can connect to this port.
    - ports: [{port: cluster}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: warren
              app.kubernetes.io/instance: warren
---
# Limits how many nodes Kubernetes stops at a time when it drains hosts.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: warren
      app.kubernetes.io/instance: warren
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
automountServiceAccountToken: false
---
# The number of nodes that must answer before a cluster is created. It is apart from the configuration, so that scaling
# restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: warren-size
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
data:
  nodes: "3"
---
# For clients. The port of the metrics is not here, because it needs no login.
apiVersion: v1
kind: Service
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
  ports:
    - {name: amqp, port: 5672, targetPort: amqp, appProtocol: amqp}
    - {name: stream, port: 5552, targetPort: stream}
    - {name: management, port: 15672, targetPort: management, appProtocol: http}
---
# For Prometheus, and for clients that need a certain pod: warren-0.warren-nodes.
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
    warren/metrics: "yes"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
  ports:
    - {name: prometheus, port: 15692, targetPort: prometheus}
---
# For nodes: a service for each pod. Its name and its address exist before the pod, and remain when the pod is replaced.
# DNS would repeat "no such name", or the address of the last pod, for 30 s. There are at least five of these services,
# so that scaling between three and five pods needs no others.
apiVersion: v1
kind: Service
metadata:
  name: warren-0
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: warren-0}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
---
apiVersion: v1
kind: Service
metadata:
  name: warren-1
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: warren-1}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
---
apiVersion: v1
kind: Service
metadata:
  name: warren-2
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: warren-2}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
---
apiVersion: v1
kind: Service
metadata:
  name: warren-3
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: warren-3}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
---
apiVersion: v1
kind: Service
metadata:
  name: warren-4
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: warren-4}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  serviceName: warren-nodes
  replicas: 3
  # After all nodes have stopped, they become ready only when a majority of them runs. So start them together.
  podManagementPolicy: Parallel
  # Replaces the pod with the highest ordinal first. The preStop hook of each pod waits until the replicas on the
  # pod that was replaced before it are up to date.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: warren
      app.kubernetes.io/instance: warren
  template:
    metadata:
      labels:
        app.kubernetes.io/name: warren
        app.kubernetes.io/instance: warren
    spec:
      serviceAccountName: warren
      terminationGracePeriodSeconds: 604800
      automountServiceAccountToken: false
      # Otherwise a service named warren creates variables such as WARREN_PORT, which Warren reads as settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 999
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: warren
                  app.kubernetes.io/instance: warren
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: warren
              app.kubernetes.io/instance: warren
      containers:
        - name: warren
          image: warren:0.1.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: "1"
              memory: 1Gi
          env:
            - name: WARREN_NODE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # The pod's own service. The first search domain completes the name, so one DNS lookup is enough.
            - name: WARREN_WARREN__CLUSTER__ADDRESS
              value: $(WARREN_NODE_NAME):25672
            # Pods have this label since Kubernetes 1.35. With older versions the value is empty.
            - name: WARREN_WARREN__CLUSTER__ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # Stream clients connect to the host that a node tells them.
            - name: WARREN_STREAM__ADVERTISED_HOST
              value: $(WARREN_NODE_NAME).warren-nodes.$(POD_NAMESPACE).svc
            - name: WARREN_STREAM__ADVERTISED_TLS_HOST
              value: $(WARREN_NODE_NAME).warren-nodes.$(POD_NAMESPACE).svc
            - name: WARREN_CLUSTER_FORMATION__TARGET_CLUSTER_SIZE_HINT
              valueFrom: {configMapKeyRef: {name: warren-size, key: nodes}}
          ports:
            - {name: amqp, containerPort: 5672}
            - {name: stream, containerPort: 5552}
            - {name: management, containerPort: 15672}
            - {name: prometheus, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
          # The node also answers while it recovers its data, so a long recovery does not cause a restart.
          startupProbe:
            httpGet: {path: /health/live, port: prometheus}
            failureThreshold: 300
            periodSeconds: 1
            timeoutSeconds: 5
          # Fails while the node starts, is drained, or cannot reach a majority. The AMQP port is not suitable for
          # this probe: it accepts connections before the node serves them. Unlike /health/ready, it succeeds on a
          # standby, whose pods must roll and be reachable.
          readinessProbe:
            httpGet: {path: /health/operable, port: prometheus}
            failureThreshold: 3
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /health/live, port: prometheus}
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                # Waits until queues keep their majority without this node. The log shows why it waits
                # (node.waits_to_stop). To stop the node immediately: kubectl exec POD -- warrenctl stop_waiting
                command: [warrenctl, prepare_to_stop]
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            - {name: config, mountPath: /etc/warren/conf.d, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: warren-config}
              - secret:
                  name: warren-default-user
                  items: [{key: password, path: default-password}]
              - secret:
                  name: warren-cluster
                  items: [{key: rabbitmq-erlang-cookie, path: cluster-secret}]
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: warren
          app.kubernetes.io/instance: warren
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests: {storage: 8Gi}
