{{- $name := include "warren.fullname" . }}
{{- $ports := .Values.service.ports }}
# For clients. The port of the metrics is not here, because it needs no login.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports:
    {{- if not .Values.auth.tls.only }}
    - {name: amqp, port: {{ $ports.amqp }}, targetPort: amqp, appProtocol: amqp}
    {{- end }}
    {{- if .Values.auth.tls.enabled }}
    - {name: amqps, port: {{ $ports.amqpTls }}, targetPort: amqps, appProtocol: amqps}
    {{- end }}
    {{- range include "warren.pluginPorts" . | fromYamlArray }}
    - {name: {{ .name }}, port: {{ get $ports .value }}, targetPort: {{ .name }}}
    {{- end }}
    {{- if .Values.auth.tls.only }}
    - {name: management, port: {{ $ports.managerTls }}, targetPort: management, appProtocol: https}
    {{- else }}
    - {name: management, port: {{ $ports.manager }}, targetPort: management, appProtocol: http}
    {{- end }}
---
# For Prometheus, and for clients that need a certain pod: warren-0.warren-nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "warren.labels" . | nindent 4 }}
    warren/metrics: "yes"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports:
    - {name: prometheus, port: 15692, targetPort: prometheus}
{{- if .Values.standby.firstRole }}
---
# For the other site. The pods of a standby are ready, although they serve no clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-standby
  labels: {{- include "warren.labels" . | nindent 4 }}
  {{- with .Values.standby.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.standby.service.type }}
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports: [{name: standby, port: {{ .Values.standby.service.port }}, targetPort: standby}]
{{- end }}
{{- range $ordinal := until (max 5 .Values.replicaCount | int) }}
---
{{- if eq $ordinal 0 }}
# For nodes: a service for each pod. Its name and its address exist before the pod, and remain when the pod is replaced.
# DNS would repeat "no such name", or the address of the last pod, for 30 s. There are at least five of these services,
# so that scaling between three and five pods needs no others.
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $ordinal }}
  labels: {{- include "warren.labels" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}}
  ports: [{name: cluster, port: 25672, targetPort: cluster}]
{{- end }}
