# Generated from the Helm chart by deploy/kubernetes/render.py. Edit the chart, or write an overlay.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  # Alert rules for Prometheus: the compose file loads them as they are, and the chart puts them into a
  # PrometheusRule. docs/troubleshooting.md says what each alert means and what to do.
  groups:
    - name: warren
      rules:
        # Each node reports the findings of the whole cluster, so these two rules take the maximum.
        - alert: WarrenCriticalFinding
          expr: max by (namespace, job, kind) (rabbitmq_warren_findings{severity="critical"}) > 0
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.job }} reports {{ $labels.kind }} ({{ $value }}); warrenctl doctor shows the details"
            runbook_url: docs/troubleshooting.md#{{ $labels.kind | reReplaceAll "_" "-" }}
        - alert: WarrenFinding
          expr: max by (namespace, job, kind) (rabbitmq_warren_findings{severity="warning"}) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.job }} reports {{ $labels.kind }} ({{ $value }}); warrenctl doctor shows the details"
            runbook_url: docs/troubleshooting.md#{{ $labels.kind | reReplaceAll "_" "-" }}
        # The other rules work while nodes cannot answer, or watch what the diagnosis does not.
        - alert: WarrenDiagnosisMissing
          expr: (rabbitmq_warren_groups unless on (job, instance) rabbitmq_warren_findings) or absent(rabbitmq_warren_groups)
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: Prometheus gets no findings from {{ or $labels.instance "any node" }}
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenNodeMissing
          expr: count by (rabbitmq_cluster) (rabbitmq_identity_info offset 15m) > (count by (rabbitmq_cluster) (rabbitmq_identity_info) or 0 * count by (rabbitmq_cluster) (rabbitmq_identity_info offset 15m))
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: Fewer nodes of cluster {{ $labels.rabbitmq_cluster }} answer than 15 minutes ago
            runbook_url: docs/troubleshooting.md#other-alerts
        # Unlike the two rules above, it continues for a week, also while Prometheus reads another cluster.
        - alert: WarrenClusterMissing
          expr: count by (namespace, job) (last_over_time(rabbitmq_warren_groups[7d])) unless count by (namespace, job) (rabbitmq_warren_groups)
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: No node of {{ $labels.job }} answers
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenPodsNotReady
          expr: kube_statefulset_status_replicas_ready{statefulset=~".*(warren|rabbitmq).*"} < kube_statefulset_replicas
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Only {{ $value }} pods of {{ $labels.namespace }}/{{ $labels.statefulset }} are ready"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenVolumeMissing
          expr: kube_persistentvolumeclaim_status_phase{phase=~"Pending|Lost",persistentvolumeclaim=~"data-.*(warren|rabbitmq).*"} == 1
          for: 10m
          labels: {severity: critical}
          annotations:
            summary: The volume {{ $labels.persistentvolumeclaim }} is {{ $labels.phase }}
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenRestarts
          expr: resets(rabbitmq_erlang_uptime_seconds[30m]) > 2
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has restarted {{ $value }} times within 30 minutes"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenDiskFullSoon
          expr: predict_linear(rabbitmq_disk_space_available_bytes[6h], 24 * 3600) < rabbitmq_disk_space_available_limit_bytes
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} will block publishers within a day, because its disk fills up"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenFileDescriptors
          expr: rabbitmq_process_open_fds / rabbitmq_process_max_fds > 0.8
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenLoginsFail
          expr: rate(rabbitmq_auth_attempts_failed_total[5m]) > 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value | humanize }} logins a second fail at {{ $labels.instance }}"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenAuthBackendFails
          expr: sum by (instance, backend) (rate(rabbitmq_warren_auth_backend_calls_total{result="error"}[5m])) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "The authentication backend {{ $labels.backend }} of {{ $labels.instance }} fails"
            runbook_url: docs/troubleshooting.md#other-alerts
        # Finds growth that is too slow for the finding growing_queue. Streams keep their messages, so it subtracts them.
        - alert: WarrenBacklogGrows
          expr: (sum by (job) (deriv(rabbitmq_queue_messages_ready[30m])) - sum by (job) (deriv(rabbitmq_warren_stream_messages[30m])) or sum by (job) (deriv(rabbitmq_queue_messages_ready[30m]))) > 1 unless on (job) rabbitmq_warren_standby_role{role!="active"}
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: The queues of {{ $labels.job }} have grown for more than an hour
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenStandbyCopySetAside
          expr: max by (namespace, job) (rabbitmq_warren_standby_set_aside_copies) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.job }} may have messages that the active site has lost; see warrenctl standby status"
            runbook_url: docs/troubleshooting.md#copy-set-aside
        # A node that is cut off has an old cut, so these two rules take the best node of a site.
        - alert: WarrenStandbyNotFollowing
          expr: max by (namespace, job) (rabbitmq_warren_standby_following) == 0
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.job }} reports that the standby does not follow; see warrenctl standby status"
            runbook_url: docs/troubleshooting.md#standby-behind
        - alert: WarrenStandbyLag
          expr: min by (namespace, job) (rabbitmq_warren_standby_lag_seconds) > 60
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.job }} reports that the standby is {{ $value | humanizeDuration }} behind"
            runbook_url: docs/troubleshooting.md#standby-behind
        - alert: WarrenBackupOverdue
          expr: min by (namespace, job) (rabbitmq_warren_backup_overdue) == 1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.job }} has no recent backup; see warrenctl backup_status"
            runbook_url: docs/troubleshooting.md#overdue-backup
        - alert: WarrenVhostNearQuota
          expr: max by (namespace, job, vhost, quota) (rabbitmq_warren_vhost_quota_used_ratio) >= 0.8
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "The virtual host {{ $labels.vhost }} uses {{ $value | humanizePercentage }} of its {{ $labels.quota }}"
            runbook_url: docs/troubleshooting.md#vhost-quota
        - alert: WarrenThreadStuck
          expr: rabbitmq_warren_thread_silence_seconds > 10
          for: 30s
          labels: {severity: critical}
          annotations:
            summary: "A thread of {{ $labels.instance }} makes no progress; warrenctl check_threads names it"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenQueuesQuarantined
          expr: rabbitmq_warren_groups_quarantined > 0
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} has data of {{ $value }} queues that the cluster does not know"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenDiskTooSlow
          expr: rate(rabbitmq_warren_log_refused_total[5m]) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} refuses messages, because its disk is nearly full or too slow"
            runbook_url: docs/troubleshooting.md#other-alerts
        - alert: WarrenNodesAnswerLate
          expr: rabbitmq_warren_timeout_factor > min_over_time(rabbitmq_warren_timeout_factor[1d])
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has raised its timeout factor to {{ $value }}, so failovers take longer"
            runbook_url: docs/troubleshooting.md#other-alerts
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: warren
  labels:
    app.kubernetes.io/name: warren
    app.kubernetes.io/instance: warren
    app.kubernetes.io/version: "0.1.0"
spec:
  selector:
    matchExpressions:
      # The headless service, which has one target for each node.
      - {key: app.kubernetes.io/instance, operator: In, values: [warren]}
      - {key: warren/metrics, operator: Exists}
  endpoints:
    - port: prometheus
      interval: 15s
      scrapeTimeout: 14s
    # Messages, consumers and memory of each queue.
    - port: prometheus
      path: /metrics/detailed
      params: {family: [queue_coarse_metrics, queue_metrics]}
      interval: 15s
      scrapeTimeout: 14s
