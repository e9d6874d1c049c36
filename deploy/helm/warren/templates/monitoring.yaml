{{- $name := include "warren.fullname" . }}
{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "warren.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchExpressions:
      # The headless service, which has one target for each node.
      - {key: app.kubernetes.io/instance, operator: In, values: [{{ $.Release.Name }}]}
      - {key: warren/metrics, operator: Exists}
  endpoints:
    - port: prometheus
      interval: {{ .interval }}
      scrapeTimeout: {{ .scrapeTimeout }}
    # Messages, consumers and memory of each queue.
    - port: prometheus
      path: /metrics/detailed
      params: {family: [queue_coarse_metrics, queue_metrics]}
      interval: {{ .interval }}
      scrapeTimeout: {{ .scrapeTimeout }}
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- include "warren.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $.Files.Get "alerts.yaml" | replace "runbook_url: docs/troubleshooting.md" (print "runbook_url: " .runbookUrl) | nindent 2 }}
{{- end }}
{{- end }}
