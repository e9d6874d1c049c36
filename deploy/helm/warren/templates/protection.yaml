{{- $name := include "warren.fullname" . }}
{{- if .Values.pdb.create }}
# Limits how many nodes Kubernetes stops at a time when it drains hosts.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.pdb.maxUnavailable }}
  selector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "warren.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: amqp}, {port: amqps}{{- range include "warren.pluginPorts" . | fromYamlArray }}, {port: {{ .name }}}{{ end }}]
      {{- with .Values.networkPolicy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: management}]
      {{- with .Values.networkPolicy.operators }}
      from: {{- toYaml . | nindent 8 }}
        - podSelector: {matchLabels: {warren/test: {{ $name }}}}
      {{- end }}
    - ports: [{port: prometheus}]
      {{- with .Values.networkPolicy.monitoring }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if .Values.standby.firstRole }}
    - ports: [{port: standby}]
      {{- with .Values.networkPolicy.otherSite }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if .Values.backup.enabled }}
    - ports: [{port: admin}]
      from: [{podSelector: {matchLabels: {warren/backup: {{ $name }}}}}]
    {{- end }}
    # Only nodes can connect to this port.
    - ports: [{port: cluster}]
      from:
        - podSelector:
            matchLabels: {{- include "warren.selector" . | nindent 14 }}
{{- end }}
