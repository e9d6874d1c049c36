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
