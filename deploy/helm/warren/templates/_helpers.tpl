{{- define "warren.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "warren.selector" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "warren.labels" -}}
{{ include "warren.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "warren.image" -}}
{{- with .Values.image.registry }}{{ . }}/{{ end -}}
{{ .Values.image.repository }}
{{- if .Values.image.digest }}@{{ .Values.image.digest }}{{ else }}:{{ default .Chart.AppVersion .Values.image.tag }}{{ end -}}
{{- end -}}

{{- define "warren.userSecret" -}}
{{- default (printf "%s-default-user" (include "warren.fullname" .)) .Values.auth.existingPasswordSecret -}}
{{- end -}}

{{- define "warren.passwordKey" -}}
{{- ternary .Values.auth.existingSecretPasswordKey "password" (ne .Values.auth.existingPasswordSecret "") -}}
{{- end -}}

{{- define "warren.clusterSecret" -}}
{{- default (printf "%s-cluster" (include "warren.fullname" .)) .Values.auth.existingErlangSecret -}}
{{- end -}}

{{- define "warren.adminSecret" -}}
{{- default (printf "%s-admin" (include "warren.fullname" .)) .Values.backup.existingAdminSecret -}}
{{- end -}}

{{- /* Returns the key of the second secret that nodes accept; nothing if there is no such key. */ -}}
{{- define "warren.acceptedKey" -}}
{{- if not .Values.auth.existingErlangSecret -}}
accepted-erlang-cookie
{{- else -}}
{{- .Values.auth.existingSecretAcceptedErlangKey | default "" -}}
{{- end -}}
{{- end -}}

{{- /* Returns a text as a value of a configuration file. */ -}}
{{- define "warren.quoted" -}}
'{{ . | replace "\\" "\\\\" | replace "'" "\\'" }}'
{{- end -}}

{{- /* Returns a value for a key of a secret. Arguments: list ROOT SECRET KEY VALUE
       Returns VALUE if it is not empty. Otherwise keeps the value in the existing secret. If there is no secret yet,
       returns a random word. */ -}}
{{- define "warren.keptSecret" -}}
{{- $root := index . 0 -}}
{{- $known := lookup "v1" "Secret" $root.Release.Namespace (index . 1) -}}
{{- if index . 3 -}}
{{- index . 3 -}}
{{- else if and $known $known.data (hasKey $known.data (index . 2)) -}}
{{- index $known.data (index . 2) | b64dec -}}
{{- else -}}
{{- randAlphaNum 32 -}}
{{- end -}}
{{- end -}}

{{- /* Fails if an upgrade would remove several pods at once, as it does if `--reuse-values` is forgotten. */ -}}
{{- define "warren.refuseLargeStep" -}}
{{- $now := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "warren.fullname" .) | dig "spec" "replicas" 0 | int -}}
{{- $wanted := int .Values.replicaCount -}}
{{- if and (gt $wanted 0) (gt (sub $now $wanted) 1) -}}
{{- fail (printf "replicaCount is %d, but the cluster has %d pods. To keep them, set replicaCount=%d. To scale down, evacuate and remove one pod at a time: docs/kubernetes.md" $wanted $now $now) -}}
{{- end -}}
{{- end -}}
