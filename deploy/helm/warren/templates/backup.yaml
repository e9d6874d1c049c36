{{- if .Values.backup.enabled }}
{{- $name := include "warren.fullname" . }}
{{- $backup := .Values.backup }}
{{- if not $backup.existingAdminSecret }}
{{- $data := lookup "v1" "Secret" .Release.Namespace (include "warren.adminSecret" .) | dig "data" dict }}
{{- if not $data }}
{{- $authority := genCA (printf "%s-admin-ca" $name) 3650 }}
{{- $own := genSignedCert (printf "%s-admin" $name) nil (list (printf "%s-admin" $name)) 3650 $authority }}
{{- $data = dict "ca.crt" ($authority.Cert | b64enc) "tls.crt" ($own.Cert | b64enc) "tls.key" ($own.Key | b64enc) }}
{{- end }}
# The nodes and the job authenticate each other with this certificate. It gives full control of the cluster. The key of
# its CA is not kept.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "warren.adminSecret" . }}
  labels: {{- include "warren.labels" . | nindent 4 }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
---
{{- end }}
{{- if not (or $backup.s3.url $backup.persistence.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backups
  labels: {{- include "warren.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $backup.persistence.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests: {storage: {{ $backup.persistence.size }}}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-admin
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  selector: {{- include "warren.selector" . | nindent 4 }}
  ports: [{name: admin, port: 25673, targetPort: admin}]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name | trunc 45 | trimSuffix "-" }}-backup
  labels: {{- include "warren.labels" . | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata:
          labels: {app.kubernetes.io/instance: {{ .Release.Name }}, warren/backup: {{ $name }}}
        spec:
          # The next pod of the job continues an interrupted backup.
          restartPolicy: Never
          {{- include "warren.podSettings" . | nindent 10 }}
          containers:
            - name: backup
              image: {{ include "warren.image" . }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              securityContext: {{- toYaml .Values.containerSecurityContext | nindent 16 }}
              resources: {{- toYaml $backup.resources | nindent 16 }}
              command: [bash, -c, {{ .Files.Get "backup.sh" | quote }}]
              env:
                - {name: WARRENCTL_NODE, value: "{{ $name }}-admin:25673"}
                - {name: ADMIN_TLS, value: /etc/warren/admin-tls}
                - {name: TARGET, value: {{ $backup.s3.url | default "/backups/warren" | quote }}}
                - {name: KEEP, value: {{ $backup.keep | quote }}}
                - {name: KEEP_FOR, value: {{ $backup.keepFor | quote }}}
                - {name: ON_STANDBY, value: {{ $backup.onStandby | quote }}}
                {{- if $backup.existingKeySecret }}
                - {name: KEY_FILE, value: /etc/warren/backup-key/key}
                {{- end }}
              {{- if $backup.s3.url }}
              envFrom:
                - secretRef: {name: {{ required "backup.s3.existingSecret is missing: a secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY" $backup.s3.existingSecret }}}
              {{- end }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: admin-tls, mountPath: /etc/warren/admin-tls, readOnly: true}
                {{- if not $backup.s3.url }}
                - {name: backups, mountPath: /backups}
                {{- end }}
                {{- if $backup.existingKeySecret }}
                - {name: key, mountPath: /etc/warren/backup-key, readOnly: true}
                {{- end }}
          volumes:
            - {name: tmp, emptyDir: {}}
            - {name: admin-tls, secret: {secretName: {{ include "warren.adminSecret" . }}, defaultMode: 0440}}
            {{- if not $backup.s3.url }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ $backup.persistence.existingClaim | default (printf "%s-backups" $name) }}}
            {{- end }}
            {{- with $backup.existingKeySecret }}
            - {name: key, secret: {secretName: {{ . }}, defaultMode: 0440}}
            {{- end }}
{{- end }}
