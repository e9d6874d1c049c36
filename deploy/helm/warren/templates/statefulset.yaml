{{- $name := include "warren.fullname" . }}
{{- include "warren.refuseLargeStep" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "warren.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicaCount }}
  # After all nodes have stopped, they become ready only when a majority of them runs. So start them together.
  podManagementPolicy: Parallel
  # Replaces the pod with the highest ordinal first. The preStop hook of each pod waits until the replicas on the
  # pod that was replaced before it are up to date.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}
  persistentVolumeClaimRetentionPolicy: {{- toYaml .Values.persistentVolumeClaimRetentionPolicy | nindent 4 }}
  selector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "warren.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- include "warren.podSettings" . | nindent 6 }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else if eq .Values.podAntiAffinityPreset "hard" }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "warren.selector" . | nindent 18 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "warren.selector" . | nindent 20 }}
        {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zoneSpread }}
          labelSelector:
            matchLabels: {{- include "warren.selector" . | nindent 14 }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: warren
          image: {{ include "warren.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext: {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          env:
            - name: WARREN_NODE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "warren.environment" . | nindent 12 }}
            - name: WARREN_CLUSTER_FORMATION__TARGET_CLUSTER_SIZE_HINT
              valueFrom: {configMapKeyRef: {name: {{ $name }}-size, key: nodes}}
            {{- if .Values.backup.enabled }}
            # For the backup job. These are not in the configuration file, because its check before an upgrade would
            # need a secret that only the upgrade creates.
            - {name: WARREN_WARREN__ADMIN__LISTENER, value: "25673"}
            - {name: WARREN_WARREN__ADMIN__CACERTFILE, value: /etc/warren/admin-tls/ca.crt}
            - {name: WARREN_WARREN__ADMIN__CERTFILE, value: /etc/warren/admin-tls/tls.crt}
            - {name: WARREN_WARREN__ADMIN__KEYFILE, value: /etc/warren/admin-tls/tls.key}
            {{- end }}
          ports:
            {{- if not .Values.auth.tls.only }}
            - {name: amqp, containerPort: 5672}
            {{- end }}
            {{- if .Values.auth.tls.enabled }}
            - {name: amqps, containerPort: 5671}
            {{- end }}
            {{- range include "warren.pluginPorts" . | fromYamlArray }}
            - {name: {{ .name }}, containerPort: {{ .port }}}
            {{- end }}
            - {name: management, containerPort: {{ ternary 15671 15672 .Values.auth.tls.only }}}
            - {name: prometheus, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
            {{- if .Values.standby.firstRole }}
            - {name: standby, containerPort: 25682}
            {{- end }}
            {{- if .Values.backup.enabled }}
            - {name: admin, containerPort: 25673}
            {{- end }}
          # The node also answers while it recovers its data, so a long recovery does not cause a restart.
          startupProbe:
            httpGet: {path: /health/live, port: prometheus}
            {{- toYaml .Values.startupProbe | nindent 12 }}
          # Fails while the node starts, is drained, or cannot reach a majority. The AMQP port is not suitable for
          # this probe: it accepts connections before the node serves them. Unlike /health/ready, it succeeds on a
          # standby, whose pods must roll and be reachable.
          readinessProbe:
            httpGet: {path: /health/operable, port: prometheus}
            {{- toYaml .Values.readinessProbe | nindent 12 }}
          {{- if .Values.livenessProbe.enabled }}
          livenessProbe:
            httpGet: {path: /health/live, port: prometheus}
            {{- omit .Values.livenessProbe "enabled" | toYaml | nindent 12 }}
          {{- end }}
          lifecycle:
            preStop:
              exec:
                # Waits until queues keep their majority without this node. The log shows why it waits
                # (node.waits_to_stop). To stop the node immediately: kubectl exec POD -- warrenctl stop_waiting
                command: [warrenctl, prepare_to_stop]
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            {{- if .Values.backup.enabled }}
            - {name: admin-tls, mountPath: /etc/warren/admin-tls, readOnly: true}
            {{- end }}
            {{- include "warren.mounts" . | nindent 12 }}
        {{- with .Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ include "warren.configName" . }}}
              - secret:
                  name: {{ include "warren.userSecret" . }}
                  items: [{key: {{ include "warren.passwordKey" . }}, path: default-password}]
              - secret:
                  name: {{ include "warren.clusterSecret" . }}
                  items: [{key: {{ .Values.auth.existingSecretErlangKey }}, path: cluster-secret}
                    {{- with include "warren.acceptedKey" . }}, {key: {{ . }}, path: accepted-secret}{{ end }}]
        {{- if not .Values.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- if .Values.backup.enabled }}
        - {name: admin-tls, secret: {secretName: {{ include "warren.adminSecret" . }}, defaultMode: 0440}}
        {{- end }}
        {{- include "warren.volumes" . | nindent 8 }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{- include "warren.selector" . | nindent 10 }}
        {{- with .Values.persistence.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
