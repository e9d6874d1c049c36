{{- $name := include "warren.fullname" . }}
{{- $only := .Values.auth.tls.only }}
# helm test
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {app.kubernetes.io/instance: {{ .Release.Name }}, warren/test: {{ $name }}}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  {{- include "warren.podSettings" . | nindent 2 }}
  containers:
    - name: test
      {{- include "warren.hookContainer" . | nindent 6 }}
      command:
        - python3
        - -c
        - {{ .Files.Get "test.py" | quote }}
        - {{ ternary "https" "http" $only }}://{{ $name }}:{{ ternary .Values.service.ports.managerTls .Values.service.ports.manager $only }}
        - {{ .Values.auth.username | quote }}
        - {{ .Values.replicaCount | quote }}
      volumeMounts:
        - {name: test, mountPath: /test, readOnly: true}
  volumes:
    - name: test
      projected:
        defaultMode: 0440
        sources:
          - secret:
              name: {{ include "warren.userSecret" . }}
              items: [{key: {{ include "warren.passwordKey" . }}, path: password}]
          {{- if $only }}
          - secret:
              name: {{ .Values.auth.tls.existingSecret }}
              items: [{key: ca.crt, path: ca.crt}]
          {{- end }}
