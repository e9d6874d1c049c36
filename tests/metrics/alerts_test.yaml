# For `promtool test rules`. Each series has one value a minute.
rule_files: [../../deploy/helm/warren/alerts.yaml]
tests:
  - name: a lasting warning is one alert for each cluster, with a link to its section
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_findings{job="shop",instance="a",kind="stuck_consumer",severity="warning"}', values: 2x6 0x3}
      - {series: 'rabbitmq_warren_findings{job="shop",instance="b",kind="stuck_consumer",severity="warning"}', values: 2x6 0x3}
      - {series: 'rabbitmq_warren_findings{job="shop",instance="a",kind="growing_queue",severity="warning"}', values: 1x3 0x6}
      - {series: 'rabbitmq_warren_findings{job="shop",instance="a",kind="node_down",severity="info"}', values: 1x9}
      - {series: 'rabbitmq_warren_findings{job="mail",instance="c",kind="stuck_consumer",severity="warning"}', values: 0x9}
    alert_rule_test:
      - {alertname: WarrenFinding, eval_time: 4m, exp_alerts: []}
      - alertname: WarrenFinding
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: shop, kind: stuck_consumer, severity: warning}
            exp_annotations:
              summary: shop reports stuck_consumer (2); warrenctl doctor shows the details
              runbook_url: docs/troubleshooting.md#stuck-consumer
      - {alertname: WarrenCriticalFinding, eval_time: 6m, exp_alerts: []}
      - {alertname: WarrenFinding, eval_time: 7m, exp_alerts: []}

  - name: a critical finding alerts after a minute, even if only one node sees it
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_findings{job="shop",instance="a",kind="no_majority",severity="critical"}', values: 0x3}
      - {series: 'rabbitmq_warren_findings{job="shop",instance="b",kind="no_majority",severity="critical"}', values: 0 1 1 1}
    alert_rule_test:
      - {alertname: WarrenCriticalFinding, eval_time: 1m, exp_alerts: []}
      - alertname: WarrenCriticalFinding
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: shop, kind: no_majority, severity: critical}
            exp_annotations:
              summary: shop reports no_majority (1); warrenctl doctor shows the details
              runbook_url: docs/troubleshooting.md#no-majority

  - name: a node has no findings in its metrics, and then all nodes fall silent
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_groups{job="shop",instance="a"}', values: 1x6 stale}
      - {series: 'rabbitmq_warren_groups{job="shop",instance="b"}', values: 1x6 stale}
      - {series: 'rabbitmq_warren_findings{job="shop",instance="a",kind="node_down",severity="warning"}', values: 0x6 stale}
    alert_rule_test:
      - alertname: WarrenDiagnosisMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: shop, instance: b, severity: critical}
            exp_annotations:
              summary: Prometheus gets no findings from b
              runbook_url: docs/troubleshooting.md#other-alerts
      - alertname: WarrenDiagnosisMissing
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus gets no findings from any node
              runbook_url: docs/troubleshooting.md#other-alerts

  - name: a node that stops answering alerts without the help of the others
    interval: 1m
    input_series:
      - {series: 'rabbitmq_identity_info{rabbitmq_cluster="shop",instance="a"}', values: 1x19 stale}
    alert_rule_test:
      - {alertname: WarrenNodeMissing, eval_time: 19m, exp_alerts: []}
      - alertname: WarrenNodeMissing
        eval_time: 26m
        exp_alerts:
          - exp_labels: {rabbitmq_cluster: shop, severity: critical}
            exp_annotations:
              summary: Fewer nodes of cluster shop answer than 15 minutes ago
              runbook_url: docs/troubleshooting.md#other-alerts

  - name: a dead cluster alerts for long, beside a healthy one
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_groups{job="shop",instance="a"}', values: 1x19 stale}
      - {series: 'rabbitmq_warren_groups{job="staging",instance="b"}', values: 1x200}
    alert_rule_test:
      - {alertname: WarrenClusterMissing, eval_time: 19m, exp_alerts: []}
      - alertname: WarrenClusterMissing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {job: shop, severity: critical}
            exp_annotations:
              summary: No node of shop answers
              runbook_url: docs/troubleshooting.md#other-alerts

  - name: a copy that stays set aside alerts
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_standby_set_aside_copies{job="shop",instance="a"}', values: 0 1 0x3 2x10}
    alert_rule_test:
      - {alertname: WarrenStandbyCopySetAside, eval_time: 8m, exp_alerts: []}
      - alertname: WarrenStandbyCopySetAside
        eval_time: 13m
        exp_alerts:
          - exp_labels: {job: shop, severity: warning}
            exp_annotations:
              summary: shop may have messages that the active site has lost; see warrenctl standby status
              runbook_url: docs/troubleshooting.md#copy-set-aside

  - name: a standby alerts if no node has a recent cut, also without any cut
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_standby_following{job="shop",instance="a"}', values: 1x20}
      - {series: 'rabbitmq_warren_standby_following{job="shop",instance="b"}', values: 0x20}
      - {series: 'rabbitmq_warren_standby_lag_seconds{job="shop",instance="a"}', values: 0.1x4 60+60x15}
      - {series: 'rabbitmq_warren_standby_lag_seconds{job="shop",instance="b"}', values: 600+60x20}
      - {series: 'rabbitmq_warren_standby_following{job="new",instance="c"}', values: 0x20}
    alert_rule_test:
      - {alertname: WarrenStandbyLag, eval_time: 4m, exp_alerts: []}
      - alertname: WarrenStandbyLag
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: shop, severity: warning}
            exp_annotations:
              summary: shop reports that the standby is 3m 0s behind
              runbook_url: docs/troubleshooting.md#standby-behind
      - {alertname: WarrenStandbyNotFollowing, eval_time: 14m, exp_alerts: []}
      - alertname: WarrenStandbyNotFollowing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: new, severity: critical}
            exp_annotations:
              summary: new reports that the standby does not follow; see warrenctl standby status
              runbook_url: docs/troubleshooting.md#standby-behind

  - name: a backup is overdue if no node knows a recent one
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_backup_overdue{job="shop",instance="a"}', values: 0x9 1x10}
      - {series: 'rabbitmq_warren_backup_overdue{job="shop",instance="b"}', values: 1x20}
    alert_rule_test:
      - {alertname: WarrenBackupOverdue, eval_time: 9m, exp_alerts: []}
      - alertname: WarrenBackupOverdue
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: shop, severity: warning}
            exp_annotations:
              summary: shop has no recent backup; see warrenctl backup_status
              runbook_url: docs/troubleshooting.md#overdue-backup

  - name: the backlog of a standby is no reason for an alert
    interval: 1m
    input_series:
      - {series: 'rabbitmq_queue_messages_ready{job="east"}', values: 0+600x70}
      - {series: 'rabbitmq_queue_messages_ready{job="west"}', values: 0+600x70}
      - {series: 'rabbitmq_warren_standby_role{job="east",role="active"}', values: 1x70}
      - {series: 'rabbitmq_warren_standby_role{job="west",role="standby"}', values: 1x70}
    alert_rule_test:
      - alertname: WarrenBacklogGrows
        eval_time: 70m
        exp_alerts:
          - exp_labels: {job: east, severity: warning}
            exp_annotations:
              summary: The queues of east have grown for more than an hour
              runbook_url: docs/troubleshooting.md#other-alerts

  - name: a vhost near its quota causes one alert, though each node reports it
    interval: 1m
    input_series:
      - {series: 'rabbitmq_warren_vhost_quota_used_ratio{job="w",instance="a",vhost="shop",quota="max-stored-bytes"}', values: 0.5x4 0.9x10}
      - {series: 'rabbitmq_warren_vhost_quota_used_ratio{job="w",instance="b",vhost="shop",quota="max-stored-bytes"}', values: 0.5x4 0.85x10}
      - {series: 'rabbitmq_warren_vhost_quota_used_ratio{job="w",instance="a",vhost="mail",quota="max-stored-bytes"}', values: 0.7x15}
    alert_rule_test:
      - {alertname: WarrenVhostNearQuota, eval_time: 8m, exp_alerts: []}
      - alertname: WarrenVhostNearQuota
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: w, vhost: shop, quota: max-stored-bytes, severity: warning}
            exp_annotations:
              summary: The virtual host shop uses 90% of its max-stored-bytes
              runbook_url: docs/troubleshooting.md#vhost-quota
