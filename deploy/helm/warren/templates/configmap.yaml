# Each configuration has a ConfigMap of its own. Pods are replaced, one after the other, if the name changes. Until
# then, a pod that restarts reads the configuration that it had. So an upgrade must not delete the old ConfigMap.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "warren.configName" . }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data:
  10-kubernetes.conf: |
    {{- include "warren.configuration" . | nindent 4 }}
---
# The number of nodes that must answer before a cluster is created. It is apart from the configuration, so that scaling
# restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "warren.fullname" . }}-size
  labels: {{- include "warren.labels" . | nindent 4 }}
data:
  nodes: {{ .Values.replicaCount | default 3 | quote }}
