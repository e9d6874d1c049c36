{{- $name := include "warren.fullname" . }}
{{- if not .Values.auth.existingPasswordSecret }}
{{- $password := include "warren.keptSecret" (list . (include "warren.userSecret" .) "password" .Values.auth.password) }}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $port := ternary .Values.service.ports.amqpTls .Values.service.ports.amqp .Values.auth.tls.only }}
# The first administrator, in the format of servicebinding.io: applications can be bound to this secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "warren.userSecret" . }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  # The volumes are kept after `helm uninstall`, and they contain the same password.
  annotations: {helm.sh/resource-policy: keep}
type: servicebinding.io/rabbitmq
stringData:
  type: rabbitmq
  provider: warren
  host: {{ $host }}
  port: {{ $port | quote }}
  username: {{ .Values.auth.username | quote }}
  password: {{ $password | quote }}
  connection_string: {{ printf "%s://%s:%s@%s:%v/" (ternary "amqps" "amqp" .Values.auth.tls.only) (.Values.auth.username | urlquery) ($password | urlquery) $host $port | quote }}
{{- end }}
{{- if not .Values.auth.existingErlangSecret }}
{{- $secret := include "warren.keptSecret" (list . (include "warren.clusterSecret" .) .Values.auth.existingSecretErlangKey .Values.auth.erlangCookie) }}
---
# The secret that nodes use to authenticate each other.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "warren.clusterSecret" . }}
  labels: {{- include "warren.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
type: Opaque
stringData:
  {{ .Values.auth.existingSecretErlangKey }}: {{ $secret | quote }}
  {{ include "warren.acceptedKey" . }}: {{ .Values.auth.acceptedErlangCookie | default "" | quote }}
{{- end }}
