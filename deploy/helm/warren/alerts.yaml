# Alert rules for Prometheus: the compose file loads them as they are, and the chart puts them into a
# PrometheusRule. docs/operations.md says what each alert means and what to do.
groups:
  - name: warren
    rules:
      - alert: WarrenNodeMissing
        expr: count by (rabbitmq_cluster) (rabbitmq_identity_info offset 15m) > (count by (rabbitmq_cluster) (rabbitmq_identity_info) or 0 * count by (rabbitmq_cluster) (rabbitmq_identity_info offset 15m))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Fewer nodes of cluster {{ $labels.rabbitmq_cluster }} answer than 15 minutes ago
      - alert: WarrenPodsNotReady
        expr: kube_statefulset_status_replicas_ready{statefulset=~".*(warren|rabbitmq).*"} < kube_statefulset_replicas
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} pods of {{ $labels.namespace }}/{{ $labels.statefulset }} are ready"
      - alert: WarrenVolumeMissing
        expr: kube_persistentvolumeclaim_status_phase{phase=~"Pending|Lost",persistentvolumeclaim=~"data-.*(warren|rabbitmq).*"} == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The volume {{ $labels.persistentvolumeclaim }} is {{ $labels.phase }}
      - alert: WarrenRestarts
        expr: resets(rabbitmq_erlang_uptime_seconds[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times within 30 minutes"
      - alert: WarrenMemoryAlarm
        expr: rabbitmq_alarms_memory_used_watermark == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on memory: publishers of the whole cluster are blocked"
      - alert: WarrenDiskAlarm
        expr: rabbitmq_alarms_free_disk_space_watermark == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on disk space: publishers of the whole cluster are blocked"
      - alert: WarrenDiskFullSoon
        expr: predict_linear(rabbitmq_disk_space_available_bytes[6h], 24 * 3600) < rabbitmq_disk_space_available_limit_bytes
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will block publishers within a day, because its disk fills up"
      - alert: WarrenFileDescriptors
        expr: rabbitmq_process_open_fds / rabbitmq_process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
      - alert: WarrenConnectionChurn
        expr: rate(rabbitmq_connections_opened_total[5m]) > 10 and rate(rabbitmq_connections_closed_total[5m]) > 10
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Clients open {{ $value | humanize }} connections a second to {{ $labels.instance }}, and close as many
      - alert: WarrenLoginsFail
        expr: rate(rabbitmq_auth_attempts_failed_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} logins a second fail at {{ $labels.instance }}"
      - alert: WarrenAuthBackendFails
        expr: sum by (instance, backend) (rate(rabbitmq_warren_auth_backend_calls_total{result="error"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The authentication backend {{ $labels.backend }} of {{ $labels.instance }} fails"
      - alert: WarrenUnroutableMessages
        expr: rate(rabbitmq_global_messages_unroutable_dropped_total[5m]) + rate(rabbitmq_global_messages_unroutable_returned_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives {{ $value | humanize }} messages a second that match no binding"
      # Streams keep their messages, so the next two rules subtract them.
      - alert: WarrenMessagesWithoutConsumers
        expr: (sum by (job) (rabbitmq_queue_messages_ready) - sum by (job) (rabbitmq_warren_stream_messages) or sum by (job) (rabbitmq_queue_messages_ready)) > 0 and sum by (job) (rabbitmq_consumers) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} messages wait in queues of {{ $labels.job }}, but there is no consumer"
      - alert: WarrenBacklogGrows
        expr: (sum by (job) (deriv(rabbitmq_queue_messages_ready[30m])) - sum by (job) (deriv(rabbitmq_warren_stream_messages[30m])) or sum by (job) (deriv(rabbitmq_queue_messages_ready[30m]))) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The queues of {{ $labels.job }} have grown for more than an hour
      - alert: WarrenLinksDown
        expr: "{__name__=~'rabbitmq_federation_links|rabbitmq_shovel_dynamic|rabbitmq_shovel_static',status!~'running|paused'} > 0"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shovels or federation links of {{ $labels.instance }} do not reach the other broker"
      - alert: WarrenThreadStuck
        expr: rabbitmq_warren_thread_silence_seconds > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A thread of {{ $labels.instance }} makes no progress; warrenctl check_threads names it"
      - alert: WarrenQueuesShortOfMembers
        expr: sum by (job) (rabbitmq_warren_queues_short_of_members) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} quorum queues or streams have replicas that are missing or make no progress"
      - alert: WarrenQueuesQuarantined
        expr: rabbitmq_warren_groups_quarantined > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has data of {{ $value }} queues that the cluster does not know"
      - alert: WarrenDiskTooSlow
        expr: rate(rabbitmq_warren_log_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses messages, because its disk is nearly full or too slow"
      - alert: WarrenNodesAnswerLate
        expr: rabbitmq_warren_timeout_factor > min_over_time(rabbitmq_warren_timeout_factor[1d])
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised its timeout factor to {{ $value }}, so failovers take longer"
