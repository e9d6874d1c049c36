{{- $name := printf "%s-check" (include "warren.fullname" .) }}
# Before an upgrade changes anything, the new image checks the new configuration.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/instance: {{ .Release.Name }}}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  10-kubernetes.conf: |
    {{- include "warren.configuration" . | nindent 4 }}
  # The secrets may not exist before the upgrade. No node starts with these texts.
  default-password: Only-to-check-the-configuration-0
  cluster-secret: Only-to-check-the-configuration-0
  accepted-secret: ""
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/instance: {{ .Release.Name }}}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  {{- include "warren.podSettings" . | nindent 2 }}
  containers:
    - name: check
      {{- include "warren.hookContainer" . | nindent 6 }}
      command: [warrend, --check-config, /etc/warren/conf.d/10-kubernetes.conf]
      env:
        # A name that the certificate for nodes must contain.
        - {name: WARREN_NODE_NAME, value: {{ include "warren.fullname" . }}-0}
        {{- include "warren.environment" . | nindent 8 }}
      volumeMounts: {{- include "warren.mounts" . | nindent 8 }}
  volumes:
    - {name: config, configMap: {name: {{ $name }}}}
    {{- include "warren.volumes" . | nindent 4 }}
