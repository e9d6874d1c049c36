{{- /* Parts that the pods of the nodes share with the pods of hooks. */ -}}

{{- define "warren.podSettings" -}}
automountServiceAccountToken: false
# Otherwise a service named warren creates variables such as WARREN_PORT, which Warren reads as settings.
enableServiceLinks: false
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- /* Must follow WARREN_NODE_NAME. */ -}}
{{- define "warren.environment" -}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
# The pod's own service. The first search domain completes the name, so one DNS lookup is enough.
- name: WARREN_WARREN__CLUSTER__ADDRESS
  value: $(WARREN_NODE_NAME):25672
# Pods have this label since Kubernetes 1.35. With older versions the value is empty.
- name: WARREN_WARREN__CLUSTER__ZONE
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- if .Values.stream.enabled }}
{{- $pod := printf "$(WARREN_NODE_NAME).%s-nodes.$(POD_NAMESPACE).svc" (include "warren.fullname" .) }}
# Stream clients connect to the host that a node tells them.
{{- range list "HOST" "TLS_HOST" }}
- name: WARREN_STREAM__ADVERTISED_{{ . }}
  value: {{ default $pod $.Values.stream.advertisedHost }}
{{- end }}
{{- end }}
{{- with .Values.extraEnvVars }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end -}}

{{- define "warren.mounts" -}}
- {name: config, mountPath: /etc/warren/conf.d, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .Values.auth.tls.enabled }}
- {name: tls, mountPath: /etc/warren/tls, readOnly: true}
{{- end }}
{{- if .Values.auth.tls.peerSecret }}
- {name: peer-tls, mountPath: /etc/warren/peer-tls, readOnly: true}
{{- end }}
{{- if .Values.loadDefinition.enabled }}
- {name: definitions, mountPath: /etc/warren/definitions, readOnly: true}
{{- end }}
{{- if .Values.standby.firstRole }}
- {name: standby, mountPath: /etc/warren/standby, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end -}}

{{- /* Without the volume `config`. */ -}}
{{- define "warren.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- if .Values.auth.tls.enabled }}
- name: tls
  secret:
    secretName: {{ required "auth.tls.existingSecret is missing: a secret with tls.crt, tls.key and ca.crt" .Values.auth.tls.existingSecret }}
    defaultMode: 0440
{{- end }}
{{- with .Values.auth.tls.peerSecret }}
- {name: peer-tls, secret: {secretName: {{ . }}, defaultMode: 0440}}
{{- end }}
{{- if .Values.loadDefinition.enabled }}
- {name: definitions, secret: {secretName: {{ required "loadDefinition.existingSecret is missing" .Values.loadDefinition.existingSecret }}, defaultMode: 0440}}
{{- end }}
{{- if .Values.standby.firstRole }}
- name: standby
  secret:
    secretName: {{ required "standby.existingSecret is missing: a secret that both sites have" .Values.standby.existingSecret }}
    items: [{key: {{ .Values.standby.existingSecretKey }}, path: secret}]
    defaultMode: 0440
{{- end }}
{{- with .Values.extraVolumes }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end -}}

{{- /* The container of a hook, without its command and its volumes. */ -}}
{{- define "warren.hookContainer" -}}
image: {{ include "warren.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.containerSecurityContext | nindent 2 }}
resources: {{- toYaml .Values.hookResources | nindent 2 }}
{{- end -}}
